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
    #expect(ClientLanguage.allCases.filter { $0.source(settings) == nil } == [.rust, .flink, .spark, .haproxy])
    let balancer = try BalancedNamespace(.publicDefault, at: HostText(host: "any"), before: all, usesTLS: true)
    (settings.balancer, settings.balanced) = (balancer, [balancer])
    let list = "\"pulsar+ssl://eu:1,10.0.0.1:2\""
    let expected: [(ClientLanguage, String)] = [
      (.python, list), (.go, list), (.node, list), (.rust, "\"pulsar+ssl://any:6651\""),
      (.java, "{\"pulsar+ssl://eu:1\", \"https://admin.eu:9/"), (.spring, "#   @Bean PulsarClient pulsarClient()"),
      (.flink, "serviceUrl: pulsar+ssl://any:6651\n"), (.flink, "file:///etc/a%20b\n"),
      (.spark, "service.url: pulsar+ssl://any:6651\n"),
      (.haproxy, "bind [::]:6651 v4v6\n"), (.haproxy, "server eu-1 eu:1 track ns1-eu-admin/eu-1\n"),
      (.haproxy, "server eu-1 admin.eu:9 check check-ssl"), (.haproxy, "verifyhost admin.eu"),
      (.python, "reader_client = client\n"), (.node, "globalThis.keep = client;"), (.node, "const token = () => "),
      (.java, "expireTimeOfIncompleteChunkedMessage(0, "), (.go, "ExpireTimeOfIncompleteChunk"),
    ]
    for (language, text) in expected { #expect(language.source(settings)?.contains(text) == true, "\(text)") }
    #expect(ClientLanguage.spring.source(settings)?.contains("failover:") == false)
    #expect(ClientLanguage.haproxy.source(settings)?.contains("8443") == false)
  }

  @Test func aSharedAddressReplacesEveryProvider() throws {
    let all = try hosts("eu", "eu:1", "eu:9") + hosts("us", "us:1", "us:9")
    var settings = ClientSettings(namespace: .publicDefault, hosts: all, trustFile: "/ca", isAutomatic: true)
    settings.balancer = try BalancedNamespace(.publicDefault, at: SharedAddress("a.example"), before: all)
    for language in ClientLanguage.allCases where language != .haproxy {
      let text: String = try #require(language.source(settings))
      #expect(text.contains("pulsar+ssl://a.example:6651") && !text.contains("ActiveRegion"), "\(language)")
      #expect(!text.contains("eu:1") && !text.contains("eu:9"), "\(language)")
    }
    let expected: [(ClientLanguage, String)] = [
      (.java, "maxBackoffInterval(1,"), (.python, "reader_client = client\n"), (.python, "class CheckedAvroSchema"),
      (.spring, "service-url: \"https://a.example:8443\"\n    request-timeout: 10s"), (.spring, "type: key_shared"),
      (.spark, "admin.url: https://a.example:8443\n"), (.spark, "pulsar.admin.tlsTrustCertsFilePath: /ca"),
    ]
    for (language, text) in expected { #expect(language.source(settings)?.contains(text) == true, "\(text)") }
  }

  @Test func namespacesOnOnePortAreToldApartByName() throws {
    let all = try hosts("eu", "eu:1", "eu:9") + hosts("us", "us:1", "us:9")
    let namespaces: [BalancedNamespace] = try ["a.example", "b.example:8443", "c.example:65000"].map {
      try BalancedNamespace(.publicDefault, at: SharedAddress($0), before: all)
    }
    let lines: [String] = HAProxyFile(namespaces: namespaces, trustFile: "/ca").lines
    let expected: [String] = [
      "frontend port-6651", "    use_backend %[var(proc.ns1)]",
      "frontend port-8443", "    use_backend %[var(proc.ns1)]-admin if { req.ssl_sni -i a.example }",
      "    use_backend %[var(proc.ns2)] if { req.ssl_sni -i b.example }",
      "frontend port-10235", "    use_backend %[var(proc.ns2)]-admin",
      "frontend port-63208", "    use_backend %[var(proc.ns3)]-admin",
      "frontend port-65000", "    use_backend %[var(proc.ns3)]",
    ]
    #expect(lines.filter { $0.hasPrefix("frontend") || $0.hasPrefix("    use_backend") } == expected)
  }

  @Test func automaticFailoverGetsShortTimeoutsAndPythonAWatch() throws {
    let all = try hosts("us", "a:1,b:1", "a:9,b:9") + hosts("eu", "c:1,d:1", "admin:9")
    let settings = ClientSettings(namespace: .publicDefault, hosts: all, isAutomatic: true)
    #expect(ClientLanguage.java.source(settings)?.contains("keepAliveInterval(3,") == true)
    let python: String = try #require(ClientLanguage.python.source(settings))
    for (web, service) in [("a:9", "a:1"), ("b:9", "b:1"), ("admin:9", "c:1,d:1")] {
      let probe: String = "https://\(web)/meridian/v1/namespaces/public/default/failover/active"
      #expect(python.contains("\"\(probe)\":\n            \"pulsar+ssl://\(service)\","))
    }
    #expect(python.contains("\nclient = pulsar.Client(\n    ActiveRegion(),\n"))
    #expect(python.contains("reader_client = pulsar.Client(\n    \"pulsar+ssl://a:1,b:1,c:1,d:1\","))
  }

  @Test func aBalancerNeedsItsOwnAddressAndHealthChecks() throws {
    for all in [try hosts("us", "any:6651", "any:9"), try hosts("us", "us:1", nil)] {
      #expect(throws: (any Error).self) {
        try BalancedNamespace(.publicDefault, at: HostText(host: "any"), before: all, usesTLS: true)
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
