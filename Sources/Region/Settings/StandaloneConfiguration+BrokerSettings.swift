import Catalog
import Inputs
import Ownership

/// Settings of a region with several brokers.
extension StandaloneConfiguration {
  static let listenerSettings: [RegionSetting] = [
    listeners(
      "advertisedListeners", \.broker.advertisedListeners, ListenerAddress.allSchemes,
      "Addresses for clients in different networks: name:pulsar://host:port, also pulsar+ssl, http and https; with commas."
    ),
    .text(
      "internalListenerName", \.broker.internalListenerName,
      "The listener for brokers, proxies and clients that name none; empty is the first."),
    listeners(
      "bindAddresses", \.broker.bindAddresses, ListenerAddress.pulsarSchemes,
      "More ports, as name:pulsar://address:port or pulsar+ssl; who comes in by one is told that listener's addresses."),
  ]

  static let loadSettings: [RegionSetting] = [
    .flag("loadBalancerEnabled", \.balance.isEnabled, "Whether brokers split and move bundles by themselves."),
    .duration(
      "loadBalancerReportUpdateMinIntervalMillis", \.balance.reportInterval, .milliseconds(1), 100,
      "Milliseconds between two load reports of a broker."),
    number(
      "loadBalancerCPUResourceWeight", \.balance.cpuWeight, "How much the use of processors counts in a broker's load."),
    number(
      "loadBalancerMemoryResourceWeight", \.balance.memoryWeight,
      "How much the use of memory counts in a broker's load."),
    number(
      "loadBalancerOverrideBrokerNicSpeedGbps", \.balance.networkGigabits,
      "Gigabits a second of a broker's network; with 0, bandwidth does not count in its load."),
    .flag(
      "loadBalancerSheddingEnabled", \.balance.sheds,
      "Whether bundles leave a broker that has more than its share of the load."),
    .flag(
      "loadBalancerDistributeBundlesEvenlyEnabled", \.balance.spreadsEvenly,
      "Whether a new broker gets its share of the bundles that have no clients."),
    .duration(
      "loadBalancerSheddingIntervalMinutes", \.balance.sheddingInterval, .seconds(60), 0.001,
      "Minutes between two comparisons of the brokers' loads."),
    .duration(
      "loadBalancerSheddingGracePeriodMinutes", \.balance.gracePeriod, .seconds(60), 0,
      "Minutes for which a bundle that was shed stays where it is."),
    .integer(
      "loadBalancerBrokerThresholdShedderPercentage", \.balance.thresholdPercent, 0...100,
      "Percentage points by which a broker's load may differ from the mean."),
    .integer(
      "loadBalancerSheddingConditionHitCountThreshold", \.balance.sheddingHits, SettingNumber.natural,
      "Comparisons in a row after which a broker that is too busy sheds."),
    .milliseconds(
      "namespaceBundleUnloadingTimeoutMs", \.balance.moveTimeout,
      "Milliseconds that clients and operators wait for a bundle that moves."),
  ]

  static let splitSettings: [RegionSetting] = [
    .flag("loadBalancerAutoBundleSplitEnabled", \.balance.splits, "Whether a bundle that is beyond a limit is split."),
    .limit(
      "loadBalancerNamespaceBundleMaxTopics", \.balance.bundleLimit.topics,
      "Loaded topics beyond which a bundle is split."),
    .limit(
      "loadBalancerNamespaceBundleMaxSessions", \.balance.bundleLimit.sessions,
      "Producers and consumers beyond which a bundle is split."),
    .limit(
      "loadBalancerNamespaceBundleMaxMsgRate", \.balance.bundleLimit.messagesPerSecond,
      "Messages a second, in and out, beyond which a bundle is split."),
    .megabytes(
      "loadBalancerNamespaceBundleMaxBandwidthMbytes", \.balance.bundleLimit.bytesPerSecond,
      "MiB a second, in and out, beyond which a bundle is split."),
    .integer(
      "loadBalancerNamespaceMaximumBundles", \.balance.maximumBundles, SettingNumber.natural,
      "Bundles of a namespace from which on only operators split."),
    .integer(
      "loadBalancerNamespaceBundleSplitConditionHitCountThreshold", \.balance.splitHits, SettingNumber.natural,
      "Load reports in a row after which a bundle that is beyond a limit is split."),
    RegionSetting(
      "defaultNamespaceBundleSplitAlgorithm", "Where a bundle is split unless an operator says otherwise.",
      show: { $0.balance.splitAlgorithm.rawValue },
      read: {
        $0.balance.splitAlgorithm =
          SplitAlgorithm(rawValue: try WordText.read($1, of: SplitAlgorithm.allCases.map(\.rawValue))) ?? .range
      }),
  ]

  private static func number(
    _ name: String, _ path: @autoclosure @escaping RegionSetting.Path<Double>, _ meaning: String
  ) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { SettingNumber.text($0[keyPath: path()]) },
      read: { $0[keyPath: path()] = try SettingNumber.readFraction($1, 0...1e6) })
  }

  private static func listeners(
    _ name: String, _ path: @autoclosure @escaping RegionSetting.Path<[ListenerAddress]>,
    _ schemes: [ServiceURLText.Scheme], _ meaning: String
  ) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { $0[keyPath: path()].map(\.description).joined(separator: ",") },
      read: { $0[keyPath: path()] = try ListText.read($1).map { try ListenerAddress($0, schemes: schemes) } })
  }
}
