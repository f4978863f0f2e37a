import TestSupport
@testable import Region
import Testing

@Suite(.oneCore) struct KeyClassificationTests {
  private func region(_ settings: [String: String], _ role: ProcessRole = .broker) throws -> StandaloneConfiguration {
    try StandaloneConfiguration(ConfigurationFile(settings, from: "b.conf", role: role), role)
  }

  /// Nobody may count on a protection that is not there.
  @Test(arguments: [
    ("tlsEnabledWithKeyStore", "true"),
    ("httpServerTlsEnable", "true"), ("maxTenants", "5"), ("entryFilterNames", "mine"),
    ("bookkeeperTLSKeyFileType", "JKS"), ("enableNonPersistentTopics", "false"), ("tlsProtocols", "TLSv1.1"),
  ])
  func whatCannotBeKeptIsRefused(key: String, value: String) throws {
    #expect { try region([key: value]) } throws: {
      "\($0)".hasPrefix("b.conf, \(key): ") && "\($0)".contains("; use ")
    }
  }

  @Test func whatAsksForNothingIsTaken() throws {
    let configuration = try region([
      "authenticationEnabled": "false", "tlsCiphers": "", "maxTenants": "0",
      "bookkeeperTLSKeyFileType": "PEM",
      "zookeeperServers": "zk:2181", "bookkeeper_anything": "1", "journalDirectory": "/x",
      "encryptionRequireOnProducer": "true", "replicationHeartbeatTimeoutSeconds": "20",
    ])
    #expect(
      configuration.keysWithoutMeaning == [
        "bookkeeperTLSKeyFileType", "bookkeeper_anything", "journalDirectory",
        "maxTenants", "zookeeperServers",
      ])
    #expect(configuration.broker.defaults.encryptionRequired)
    #expect(configuration.replication.heartbeatTimeout.nanoseconds == 20_000_000_000)
  }

  @Test func aRequestForMissingBehaviorIsAcceptedWithAWarning() throws {
    for promise in KeyClassification.warned {
      for key in promise.keys {
        #expect(try region([key: "a secret"]).fileWarnings == ["\(key) is ignored: \(promise.reason)"])
      }
    }
    #expect(
      try region(["functionsWorkerEnabled": "true", "systemTopicEnabled": "false"]).fileWarnings.count == 2)
  }

  @Test func anInvalidValueOfAFormerlyIgnoredKeyIsTolerated() throws {
    let configuration = try region(["defaultNumberOfNamespaceBundles": "0"])
    #expect(configuration.settings["defaultNumberOfNamespaceBundles"] == "4")
    #expect(
      configuration.fileWarnings == ["defaultNumberOfNamespaceBundles is ignored: `0` is outside the range 1 to 65536"])
  }

  @Test(arguments: [
    ("compactionServiceFactoryClassName", "a.PulsarCompactionServiceFactory", "com.acme.OwnCompactionServiceFactory"),
    ("compactionServiceFactoryClassName", "a.EventTimeCompactionServiceFactory", "a.EventTimeCompactionService"),
    (
      "brokerEntryMetadataInterceptors",
      "a.AppendIndexMetadataInterceptor, a.AppendBrokerTimestampMetadataInterceptor",
      "com.acme.Own,a.AppendIndexMetadataInterceptor"
    ),
    ("subscriptionExpiryCheckIntervalInMinutes", "1", "0"), ("failureDomainsEnabled", "false", "true"),
    ("enableReplicatedSubscriptions", "false", "maybe"),
  ])
  func onlyAValueThatIsNotHonoredCausesAWarning(key: String, honored: String, ignored: String) throws {
    #expect(try region([key: honored]).fileWarnings == [])
    #expect(try region([key: ignored]).fileWarnings.map { $0.hasPrefix("\(key) is ignored: ") } == [true])
  }

  @Test func noRoleHasTwoSettingsOfOneName() {
    let region = (StandaloneConfiguration.settings + StandaloneConfiguration.bookieSettings).map(\.name)
    let bookie = BookieProcessConfiguration.settings.map(\.name)
    #expect(Set(region).count == region.count && Set(bookie).count == bookie.count)
  }

  /// What is shown can be written into a file.
  @Test(arguments: ProcessRole.allCases)
  func everyDefaultCanBeSet(role: ProcessRole) throws {
    var settings: [String: String] = [:]
    for entry in try EffectiveConfiguration(role: role).entries { settings[entry.key] = entry.value }
    let again: [EffectiveConfiguration.Entry]
    if role == .bookie {
      again = EffectiveConfiguration.entries(
        BookieProcessConfiguration.settings, try BookieProcessConfiguration(settings))
    } else {
      again = try region(settings, role).entries(of: role)
    }
    for entry in again { #expect(entry.value == settings[entry.key], "\(entry.key)") }
  }

  @Test func secretsAreNotShown() throws {
    let configuration = try region(["metadataStoreUrl": "etcd://root:pa/ss@10.0.0.1:2379/us"])
    #expect(configuration.settings["metadataStoreUrl"] == "etcd://***@10.0.0.1:2379/us")
    #expect(SecretText.hide("etcd://10.0.0.1:2379") == "etcd://10.0.0.1:2379")
    #expect { try region(["bookkeeperClientAuthenticationPlugin": "secret"]) } throws: { !"\($0)".contains("secret") }
  }

  @Test func aKeyIsExplainedForEachRole() throws {
    let ports = try KeyClassification.explain("bindAddress")
    #expect(ports.map(\.roles) == [[.standalone, .broker], [.bookie]])
    #expect(ports.first?.standard == "0.0.0.0")
    #expect(try KeyClassification.explain("loadManagerClassName").count == 1)
    #expect { try KeyClassification.explain("brokerServicePrt") } throws: { "\($0)".contains("`brokerServicePort`") }
  }

  @Test func settingsThatDoNotGoTogetherAreNamedWithTheirValues() throws {
    let copies = try region(["managedLedgerDefaultWriteQuorum": "5"])
    #expect { try copies.validateBroker() } throws: { "\($0)".contains("managedLedgerDefaultWriteQuorum (5)") }
    let spread = try region(["managedLedgerDefaultEnsembleSize": "4"], .standalone)
    #expect { try spread.validate() } throws: { "\($0)".contains("must not be above numberOfBookies (3)") }
  }
}
