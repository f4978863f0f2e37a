import TestSupport
import Testing
import Transport

@testable import Region

@Suite(.oneCore) struct FunctionsWorkerSettingsTests {
  private func accepts(_ key: String, _ text: String) -> Bool {
    var values = FunctionsWorkerSettings()
    let setting = FunctionsWorkerSettings.settings.first { $0.name == "functionWorker" + key }!
    return (try? setting.read(&values, text)) != nil && setting.show?(values) == text
  }

  @Test func workerURLsAreChecked() {
    #expect(accepts("WebServiceURL", "http://a:6750,b:6750") && accepts("WebServiceURLTLS", "https://a:6751"))
    #expect(!accepts("WebServiceURL", "a:6750") && !accepts("WebServiceURLTLS", "http://a:6750"))
  }

  @Test func anInvalidTLSURLDoesNotFallBackToPlaintext() throws {
    var values = FunctionsWorkerSettings()
    try FunctionsWorkerSettings.settings[0].read(&values, "http://a:6750")
    #expect(throws: (any Error).self) { try FunctionsWorkerSettings.settings[1].read(&values, "htps://a:6751") }
    #expect(try values.workers(trustRootsFile: nil, rules: TLSRules()) == nil)
  }

  @Test func thePackageStoreIsValidOnlyIfEachOfItsPartsIs() {
    let schemes = ["zk://": true, "zk+hierarchical://": true, "zk:": false, "zk:/": false, "etcd://": false, "": false]
    let hosts = ["a:2181": true, "a:1;b:2": true, "[::1]:1,b": true, "a:x": false, "a b": false]
    let paths = ["/ledgers": true, "/a/ledgers": true, "": false, "/": false, "/ledgers/": false]
    for scheme in schemes {
      for host in hosts {
        for path in paths {
          let text = scheme.key + host.key + path.key
          #expect(accepts("MetadataServiceUri", text) == (scheme.value && host.value && path.value), "\(text)")
        }
      }
    }
  }
}
