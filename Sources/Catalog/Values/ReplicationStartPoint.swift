import Inputs

/// Where a new or rebuilt region starts. It is stored as two policies, because earlier releases reject a time in
/// `replicationStartAt`.
package enum ReplicationStartPoint: Hashable, Sendable {
  case earliest
  case latest
  /// At the first message that was stored at or after this time.
  case time(ms: Int64)

  /// Reads `earliest`, `latest` or a timestamp that is not after `nowMs`.
  package init(reading text: String, nowMs: Int64) throws(InputError) {
    if let word: String = try? WordText.read(text, of: ["earliest", "latest"]) {
      self = word == "latest" ? .latest : .earliest
      return
    }
    guard text.trimmed.first?.isNumber == true else {
      throw InputError("invalid start \(text.shown)", write: "earliest, latest or a time such as 2026-01-31T12:00:00Z")
    }
    let ms: Int64 = try TimeText.read(text)
    guard ms <= nowMs else { throw InputError("\(text.shown) is in the future", write: "a past time, or latest") }
    self = .time(ms: max(0, ms))
  }

  /// The value of `replicationStartAt`. A release that ignores the time then sends too much rather than too little.
  package var startAt: ReplicationStart { self == .latest ? .latest : .earliest }

  /// The value of `replicationStartTime`.
  package var timeMs: Int64? {
    if case .time(let ms) = self { ms } else { nil }
  }
}

extension AppliedPolicies {
  package var replicationStartPoint: ReplicationStartPoint {
    if let ms: Int64 = self[PolicyTable.shared.replicationStartTime] { return .time(ms: ms) }
    return self.replicationStartAt == .earliest ? .earliest : .latest
  }
}
