import Bytes

/// Recognizes a rejected entry that its producer sends again, and decides which rejections are logged.
struct RejectionHistory: Sendable {
  struct Verdict: Equatable, Sendable {
    var isLogged: Bool
    /// Whether the producer has sent a rejected entry again after reconnecting.
    var resends: Bool
  }

  private struct Record: Sendable {
    var attachment: ProducerAdmission.ID
    /// The first entry rejected since the producer attached. A client that resends starts with this one.
    var firstEntry: Int
    var resends: Bool = false
    var loggedAtMs: [String: Int64] = [:]
    var lastMs: Int64 = 0
    /// When `firstEntry` was first and last rejected, and why.
    var retries: (firstMs: Int64, lastMs: Int64, reason: String)?
  }

  static let maximumProducers: Int = 256
  /// How long further entries that a producer has rejected for the same reason are not logged.
  static let quietMs: Int64 = 60_000
  private static let maximumReasons: Int = 16

  private var records: [Name: Record] = [:]

  /// The producers that have resent one entry for longer than the default send timeout, and have not stopped.
  func stuck(nowMs: Int64) -> [(producer: String, reason: String)] {
    records.compactMap { name, record in
      guard let retries = record.retries, retries.lastMs - retries.firstMs > 35_000,
        abs(nowMs - retries.lastMs) < Self.quietMs
      else { return nil }
      return (name.text, retries.reason)
    }
  }

  /// Records a rejection.
  /// - Parameters:
  ///   - entry: a hash that identifies the entry.
  ///   - producer: the producer's name, which it keeps when it reconnects.
  ///   - attachment: changes when the producer reconnects.
  mutating func note(
    _ entry: Int, of producer: String, attachment: ProducerAdmission.ID, reason: String, nowMs: Int64
  ) -> Verdict {
    let known = records.removeValue(forKey: Name(producer))
    var record = known ?? Record(attachment: attachment, firstEntry: entry)
    let isRetry = known?.firstEntry == entry
    if known == nil || record.attachment != attachment {
      record.retries = (isRetry ? record.retries?.firstMs ?? nowMs : nowMs, nowMs, String(reason.prefix(200)))
    }
    if record.attachment != attachment {
      record.resends = record.resends || isRetry
      (record.attachment, record.firstEntry) = (attachment, entry)
    }
    // Reasons that differ only in sizes or positions are the same.
    let kind = reason.filter { !$0.isNumber }
    record.loggedAtMs = record.loggedAtMs.filter { abs(nowMs - $0.value) < Self.quietMs }
    let isLogged = !isRetry && record.loggedAtMs[kind] == nil && record.loggedAtMs.count < Self.maximumReasons
    if isLogged { record.loggedAtMs[kind] = nowMs }
    record.lastMs = nowMs
    if records.count >= Self.maximumProducers,
      let oldest = records.min(by: { ($0.value.lastMs, $0.key) < ($1.value.lastMs, $1.key) })
    {
      records[oldest.key] = nil
    }
    records[Name(producer)] = record
    return Verdict(isLogged: isLogged, resends: record.resends)
  }
}
