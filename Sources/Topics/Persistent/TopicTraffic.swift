import Statistics

/// The statistics of what was published to a topic since it was loaded.
struct TopicTraffic {
  private(set) var counters: PublishCounters = PublishCounters()
  private(set) var rates: SampledRates = SampledRates()
  private(set) var lastPublishMs: Int64 = 0
  /// Messages that residency kept out of each region.
  private var withheld: [String: Int64] = [:]
  private var hasChunks: Bool = false

  /// Entries were handed to the log.
  mutating func accepted(_ sum: PublishCounters, nowMs: Int64) {
    if sum.chunks > 0 { hasChunks = true }
    lastPublishMs = nowMs
  }

  mutating func stored(_ sum: PublishCounters) { counters.add(sum) }

  /// Takes back stored entries that are not messages.
  mutating func omit(_ sum: PublishCounters) {
    counters.messages -= sum.messages
    counters.bytes -= sum.bytes
  }

  mutating func withhold(messages: Int64, from region: String) { withheld[region, default: 0] += messages }

  mutating func sampleRates(nowMs: Int64) { rates.sample(counters, nowMs: nowMs) }

  func write(to stats: inout TopicStats) {
    stats.msgRateIn = rates.messagesPerSecond
    stats.msgThroughputIn = rates.bytesPerSecond
    stats.averageMsgSize = rates.averageMessageSize
    stats.bytesInCounter = counters.bytes
    stats.msgInCounter = counters.messages
    stats.msgChunkPublished = hasChunks
    stats.lastPublishTimeStamp = lastPublishMs
  }

  func write(to replication: inout [String: ReplicatorStats]) {
    for (region, count) in withheld { replication[region, default: .withoutReplicator].msgDeniedCount = count }
  }
}
