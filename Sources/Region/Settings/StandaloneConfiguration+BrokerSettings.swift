import Catalog
import Inputs
import Ownership

/// Settings of a region with several brokers.
extension StandaloneConfiguration {
  static let listenerSettings: [RegionSetting] = [
    listeners(
      "advertisedListeners", \.broker.advertisedListeners, ListenerAddress.allSchemes,
      "Comma-separated addresses advertised to clients in different networks, as name:pulsar://host:port; pulsar+ssl, "
        + "http and https are also accepted."
    ),
    .text(
      "internalListenerName", \.broker.internalListenerName,
      "Listener used by brokers and proxies, and by clients that do not specify a listener; defaults to the "
        + "first listener."),
    listeners(
      "bindAddresses", \.broker.bindAddresses, ListenerAddress.pulsarSchemes,
      "Additional ports to listen on, each as name:pulsar://address:port or name:pulsar+ssl://address:port. "
        + "Clients that connect to such a port receive the advertised addresses of the named listener."),
  ]

  static let loadSettings: [RegionSetting] = [
    .flag("loadBalancerEnabled", \.balance.isEnabled, "Let brokers split and move bundles automatically."),
    .duration(
      "loadBalancerReportUpdateMinIntervalMillis", \.balance.reportInterval, .milliseconds(1), 100,
      "Interval, in milliseconds, between a broker's load reports."),
    number(
      "loadBalancerCPUResourceWeight", \.balance.cpuWeight, "Weight of CPU usage in a broker's load."),
    number(
      "loadBalancerMemoryResourceWeight", \.balance.memoryWeight,
      "Weight of memory usage in a broker's load."),
    number(
      "loadBalancerOverrideBrokerNicSpeedGbps", \.balance.networkGigabits,
      "Network capacity of a broker, in gigabits per second; 0 excludes bandwidth from its load."),
    .flag(
      "loadBalancerSheddingEnabled", \.balance.sheds,
      "Move bundles away from overloaded brokers (load shedding)."),
    .flag(
      "loadBalancerDistributeBundlesEvenlyEnabled", \.balance.spreadsEvenly,
      "When a broker joins, move idle bundles (those without clients) to it so that bundles are spread evenly."),
    .duration(
      "loadBalancerSheddingIntervalMinutes", \.balance.sheddingInterval, .seconds(60), 0.001,
      "Interval, in minutes, between load shedding checks."),
    .duration(
      "loadBalancerSheddingGracePeriodMinutes", \.balance.gracePeriod, .seconds(60), 0,
      "Period, in minutes, after a bundle is shed, during which it is not moved again."),
    .integer(
      "loadBalancerBrokerThresholdShedderPercentage", \.balance.thresholdPercent, 0...100,
      "Percentage points by which a broker's load may differ from the average before load is shed."),
    .integer(
      "loadBalancerSheddingConditionHitCountThreshold", \.balance.sheddingHits, SettingNumber.natural,
      "Number of consecutive checks that must find a broker overloaded before it sheds load."),
    .milliseconds(
      "namespaceBundleUnloadingTimeoutMs", \.balance.moveTimeout,
      "Milliseconds that client and admin requests wait for a bundle that is being moved."),
  ]

  static let splitSettings: [RegionSetting] = [
    .integer(
      "defaultNumberOfNamespaceBundles", \.broker.defaultNumberOfNamespaceBundles, 1...65_536,
      "Number of bundles of a new namespace, unless its creator specifies a number."),
    .flag(
      "loadBalancerAutoBundleSplitEnabled", \.balance.splits, "Automatically split bundles that exceed a bundle limit."),
    .limit(
      "loadBalancerNamespaceBundleMaxTopics", \.balance.bundleLimit.topics,
      "Split a bundle when it has more than this many loaded topics."),
    .limit(
      "loadBalancerNamespaceBundleMaxSessions", \.balance.bundleLimit.sessions,
      "Split a bundle when it has more than this many producers and consumers."),
    .limit(
      "loadBalancerNamespaceBundleMaxMsgRate", \.balance.bundleLimit.messagesPerSecond,
      "Split a bundle when its inbound plus outbound rate exceeds this many messages per second."),
    .megabytes(
      "loadBalancerNamespaceBundleMaxBandwidthMbytes", \.balance.bundleLimit.bytesPerSecond,
      "Split a bundle when its inbound plus outbound throughput exceeds this many MiB per second."),
    .integer(
      "loadBalancerNamespaceMaximumBundles", \.balance.maximumBundles, SettingNumber.natural,
      "Stop splitting automatically once a namespace has this many bundles."),
    .integer(
      "loadBalancerNamespaceBundleSplitConditionHitCountThreshold", \.balance.splitHits, SettingNumber.natural,
      "Number of consecutive load reports in which a bundle must exceed a limit before it is split."),
    RegionSetting(
      "defaultNamespaceBundleSplitAlgorithm", "Default algorithm for choosing where to split a bundle.",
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
