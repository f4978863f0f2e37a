import Catalog
import PulsarWire

/// Why topics keep putting off a coordinator's orders, so that no transaction waits without a visible reason.
struct OrderDelays: Sendable {
  private struct Delay {
    let sinceMs: Int64
    var lastMs: Int64
    var reason: String
  }

  /// A shorter delay is normal while a topic moves.
  private static let patienceMs: Int64 = 10_000
  /// How often a warning is due, and how long a delay that is not noted again is remembered.
  private static let intervalMs: Int64 = 60_000

  private var delays: [TransactionID: Delay] = [:]
  private var sweptAtMs: Int64 = 0
  private var warnedAtMs: Int64?

  /// Returns whether a warning is due. All transactions share one, because they usually wait for the same reason.
  mutating func note(_ reason: String, of id: TransactionID, in topic: TopicName, nowMs: Int64) -> Bool {
    if abs(nowMs - sweptAtMs) >= Self.intervalMs {
      sweptAtMs = nowMs
      delays = delays.filter { abs(nowMs - $0.value.lastMs) < Self.intervalMs }
    }
    let sinceMs: Int64 = delays[id]?.sinceMs ?? nowMs
    delays[id] = Delay(sinceMs: sinceMs, lastMs: nowMs, reason: "Topic \(topic): \(reason)")
    guard nowMs - sinceMs >= Self.patienceMs, warnedAtMs.map({ abs(nowMs - $0) >= Self.intervalMs }) != false else {
      return false
    }
    warnedAtMs = nowMs
    return true
  }

  func reason(for id: TransactionID, nowMs: Int64) -> String? {
    delays[id].flatMap { abs(nowMs - $0.lastMs) < Self.intervalMs ? $0.reason : nil }
  }
}
