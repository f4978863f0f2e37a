import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct SettingVariablesTests {
  private func broker(_ file: [String: String] = [:], _ environment: [String: String]) throws -> StandaloneConfiguration
  {
    try StandaloneConfiguration(
      ConfigurationFile(file, from: "broker.conf", role: .broker, variables: SettingVariables(inImage(environment))),
      .broker)
  }

  private func inImage(_ environment: [String: String]) -> [String: String] {
    environment.merging(["MERIDIAN_SETTINGS_FROM_ENV": "true"]) { own, _ in own }
  }

  @Test func outsideTheImageANameNeedsThePrefix() throws {
    let environment = ["dataDirectory": "/backup", "logLevel": "loud", "PULSAR_PREFIX_clusterName": "us"]
    #expect(try SettingVariables(environment).names == ["PULSAR_PREFIX_clusterName"])
    #expect(try ProxyVariables(environment).flags.isEmpty)
  }

  private func problem(_ body: () throws -> Any) -> String {
    do { return "no error: \(try body())" } catch { return "\(error)" }
  }

  @Test func aPrefixedNameOverridesAPlainOneAndBothOverrideTheFile() throws {
    let file = ["clusterName": "file", "webServicePort": "81"]
    #expect(try broker(file, ["clusterName": "plain"]).clusterName == "plain")
    let both = try broker(file, ["clusterName": "plain", "PULSAR_PREFIX_clusterName": " prefixed\n"])
    #expect(both.clusterName == "prefixed")
    #expect(both.webServicePort == 81)
  }

  @Test func aVariableOverridesTheFileUnderAnyName() throws {
    #expect(try broker(["numIOThreads": "2"], ["serverNumIOThreads": "3"]).numIOThreads == 3)
    #expect(try broker(["serverNumIOThreads": "2"], ["numIOThreads": "3"]).numIOThreads == 3)
    #expect(try broker([:], ["numIOThreads": "2", "PULSAR_PREFIX_serverNumIOThreads": "3"]).numIOThreads == 3)
  }

  @Test func anEmptyValueMeansWhatItMeansInAFile() throws {
    #expect(try broker(["clusterName": "us"], ["clusterName": ""]).clusterName == "standalone")
    #expect(try broker([:], ["webServicePort": ""]).webServicePort == nil)
    #expect(
      problem { try broker(["authenticationEnabled": "true"], ["authenticationEnabled": ""]) }
        .hasPrefix("environment variable authenticationEnabled: the value is empty"))
  }

  @Test func anErrorNamesItsSource() {
    #expect(
      problem { try broker([:], ["PULSAR_PREFIX_serverNumIOThreads": "many"]) }
        .hasPrefix("environment variable PULSAR_PREFIX_serverNumIOThreads: "))
    #expect(
      problem { try broker(["webServicePort": "x"], ["clusterName": "us"]) }.hasPrefix("broker.conf, webServicePort: "))
    let unknown = problem { try broker([:], ["PULSAR_PREFIX_tokenSecretKy": "hunter2"]) }
    #expect(unknown.hasPrefix("environment variable PULSAR_PREFIX_tokenSecretKy: unknown key"))
    #expect(unknown.contains("tokenSecretKey") && !unknown.contains("hunter2"))
  }

  @Test func otherVariablesAreLeftAlone() throws {
    let environment = [
      "http_proxy": "http://proxy:3128", "PULSAR_PORT": "tcp://10.0.0.1:6650", "PULSAR_MEM": "-Xmx1g",
      "BROKER_SERVICE_PORT": "6650", "myOwnVariable": "1", "brokerClient_own": "1",
    ]
    #expect(try SettingVariables(inImage(environment)).names.isEmpty)
    #expect(try SettingVariables(["MERIDIAN_SETTINGS_FROM_ENV": "false", "PULSAR_PREFIX_no": "1"]).names.isEmpty)
  }

  @Test func theProxysVariablesBecomeFlags() throws {
    let variables = try ProxyVariables([
      "servicePort": "", "PULSAR_PREFIX_maxConcurrentInboundConnections": "7", "tlsEnabledWithBroker": "true",
      "haProxyProtocolEnabled": "false", "clusterName": "us", "MERIDIAN_SETTINGS_FROM_ENV": "true",
    ])
    #expect(variables.flags == ["--max-connections=7", "--pulsar-port=off", "--tls-with-brokers"])
    #expect(variables.ignored == ["clusterName"])
  }

  @Test(arguments: [
    ("PULSAR_PREFIX_servicePrt", "1"), ("servicePortTls", "70000"), ("tlsEnabledWithBroker", ""),
    ("metadataStoreUrl", "zk://me:hunter2@host"),
  ])
  func theProxyRefusesABadVariable(name: String, value: String) {
    let text = problem { try ProxyVariables(inImage([name: value])) }
    #expect(text.hasPrefix("environment variable \(name): ") && !text.contains("hunter2"))
  }
}
