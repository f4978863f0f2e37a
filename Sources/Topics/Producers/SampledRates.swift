import Bytes

/// Turns counters that only grow into rates, one sample at a time.
struct SampledRates: Sendable {
  private struct Sample {
    var counters: PublishCounters
    var rates = (messages: 0.0, bytes: 0.0, chunks: 0.0, size: 0.0)
  }

  /// Nil while nothing was ever counted.
  @Rare private var last: Sample?
  private var lastMs: Int64?

  var messagesPerSecond: Double { last?.rates.messages ?? 0 }
  var bytesPerSecond: Double { last?.rates.bytes ?? 0 }
  var chunksPerSecond: Double { last?.rates.chunks ?? 0 }
  var averageMessageSize: Double { last?.rates.size ?? 0 }

  /// Takes a sample at `nowMs`. The first one only marks the beginning.
  mutating func sample(_ counters: PublishCounters, nowMs: Int64) {
    defer { lastMs = nowMs }
    guard last != nil || counters != PublishCounters() else { return }
    var sample = last ?? Sample(counters: PublishCounters())
    if let lastMs, nowMs > lastMs {
      let seconds = Double(nowMs - lastMs) / 1000
      let messages = Double(counters.messages - sample.counters.messages)
      let bytes = Double(counters.bytes - sample.counters.bytes)
      let chunks = Double(counters.chunks - sample.counters.chunks)
      sample.rates = (messages / seconds, bytes / seconds, chunks / seconds, messages > 0 ? bytes / messages : 0)
    }
    sample.counters = counters
    last = sample
  }
}
