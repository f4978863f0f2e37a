/// When bundles are split and moved. The table of settings tells what each means.
package struct BalanceConfiguration: Sendable {
  package var isEnabled = true
  package var reportInterval = Duration.seconds(5)
  package var cpuWeight = 1.0
  package var memoryWeight = 0.0
  package var networkGigabits = 0.0

  package var sheds = true
  package var spreadsEvenly = true
  package var sheddingInterval = Duration.seconds(60)
  package var gracePeriod = Duration.seconds(1800)
  package var thresholdPercent = 10
  package var sheddingHits = 3
  package var moveTimeout = Duration.seconds(60)

  package var splits = true
  package var splitHits = 3
  package var splitAlgorithm = SplitAlgorithm.range
  package var maximumBundles = 128
  package var bundleLimit = Traffic(topics: 1000, sessions: 1000, messagesPerSecond: 30_000, bytesPerSecond: 100 << 20)

  package init() {}

  var threshold: Double { Double(thresholdPercent) / 100 }
}
