import TestSupport
@testable import Topics
@testable import Catalog
import Testing

@testable import Broker

@Suite(.oneCore) struct ConfiguredDefaultsTests {
  private func policies(
    _ configure: (inout BrokerConfiguration, inout NamespacePolicies) -> Void
  ) -> EffectivePolicies {
    var configuration = BrokerConfiguration(clusterName: "us")
    var namespace = NamespacePolicies()
    configure(&configuration, &namespace)
    return EffectivePolicies(configuration: configuration, namespace: namespace, topic: TopicPolicies())
  }

  @Test func holdWhereNoPolicySaysOtherwise() {
    let defaults = policies { configuration, _ in
      configuration.defaults.maxConsumersPerTopic = 3
      configuration.defaults.maxSubscriptionsPerTopic = 4
      configuration.backlogQuotaDefaultLimitBytes = 1000
      configuration.defaults.subscriptionTypesEnabled = ["Shared"]
      configuration.defaults.schemaCompatibilityStrategy = .backward
    }
    #expect(defaults.applied.maxConsumersPerTopic == 3 && defaults.applied.maxSubscriptionsPerTopic == 4)
    #expect(defaults.backlogQuotas[BacklogQuota.destinationStorage]?.limitSize == 1000)
    #expect(defaults.subscriptionTypes == ["Shared"] && defaults.schemaCompatibility == .backward)

    let own = policies { configuration, namespace in
      configuration.defaults.maxConsumersPerTopic = 3
      configuration.backlogQuotaDefaultLimitBytes = 1000
      namespace.maxConsumersPerTopic = 0
      namespace.backlogQuotaMap[BacklogQuota.destinationStorage] = BacklogQuota(
        limitSize: 7, policy: .producerException)
    }
    #expect(own.applied.maxConsumersPerTopic == 0 && own.backlogQuotas[BacklogQuota.destinationStorage]?.limitSize == 7)
  }

  /// A namespace cannot give up what the broker demands.
  @Test func demandsHoldForEveryNamespace() {
    let strict = policies { configuration, namespace in
      configuration.defaults.encryptionRequired = true
      configuration.defaults.schemaValidationEnforced = true
      namespace.encryptionRequired = false
      namespace.schemaValidationEnforced = false
    }
    #expect(strict.isEncryptionRequired && strict.isSchemaValidationEnforced)
    let relaxed = policies { _, _ in }
    #expect(!relaxed.isEncryptionRequired && !relaxed.isSchemaValidationEnforced)
  }
}
