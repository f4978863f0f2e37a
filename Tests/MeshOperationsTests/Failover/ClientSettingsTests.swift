import Catalog
import Inputs
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct ClientSettingsTests {
  private func hosts(_ region: String, _ services: String, _ webs: String?) throws -> [RegionHost] {
    let address = BrokerAddress(
      serviceURL: "", serviceURLTLS: "pulsar+ssl://\(services)", webServiceURL: "",
      webServiceURLTLS: webs.map { "https://\($0)" } ?? "")
    return try RegionHost.all(of: region, at: address, usesTLS: true)
  }

  @Test func eachHostIsCheckedOnItsOwnMachine() throws {
    let paired = try hosts("us", "a:1,a:2,b:1,c:1", "b:9,a:9,a:8").compactMap(\.web)
    #expect(paired.url == "https://a:9,a:8,b:9,b:9")
  }

  @Test func eachLanguageGetsTheAddressThatItCanUse() throws {
    let all = try hosts("eu", "eu:1", "admin.eu:9") + hosts("us", "10.0.0.1:2", "10.0.0.1:9")
    var settings = ClientSettings(namespace: .publicDefault, hosts: all, activeRegion: "us", trustFile: "/ca")
    settings.token = ClientSetup.TokenFile(path: "a b", absolute: "/etc/a b")
    #expect(ClientLanguage.allCases.filter { $0.source(settings) == nil } == [.rust, .flink, .haproxy])
    settings.balancer = try ClientSetup.endpoint(ofBalancer: HostText(host: "any"), before: all, usesTLS: true)
    let list = "\"pulsar+ssl://eu:1,10.0.0.1:2\""
    let expected: [(ClientLanguage, String)] = [
      (.python, list), (.go, list), (.node, list), (.rust, "\"pulsar+ssl://any:6651\""),
      (.java, "{\"pulsar+ssl://eu:1\", \"https://admin.eu:9/"), (.spring, "- service-url: \"pulsar+ssl://eu:1\""),
      (.flink, "serviceUrl: pulsar+ssl://any:6651\n"), (.flink, "file:///etc/a%20b\n"), (.haproxy, "bind :6651\n"),
      (.haproxy, "eu:1 addr admin.eu port 9 check-ssl"), (.haproxy, "verifyhost admin.eu"),
    ]
    for (language, text) in expected { #expect(language.source(settings)?.contains(text) == true, "\(text)") }
  }

  @Test func aBalancerNeedsItsOwnAddressAndHealthChecks() throws {
    for all in [try hosts("us", "any:6651", "any:9"), try hosts("us", "us:1", nil)] {
      #expect(throws: (any Error).self) {
        try ClientSetup.endpoint(ofBalancer: HostText(host: "any"), before: all, usesTLS: true)
      }
    }
  }

  @Test func pathsStayTextInSourceCode() {
    #expect(SourceText.quoted("a\"\\u0022\né") == #""a\"\\u0022\012é""#)
    #expect(SourceText.hexQuoted("$\"\\\n") == #""$\"\\\x0a""#)
    #expect(SourceText.haproxyQuoted("$a") == #""\$a""#)
    #expect(SourceText.property("a \\\né") == #"a\u0020\u005c\u000a\u00e9"#)
  }
}
