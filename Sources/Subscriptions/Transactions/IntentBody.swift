import Protobuf
import TopicLog

/// What a subscription writes into a transaction's intent. See `Intent` in `replication.proto`.
package struct IntentBody: Hashable, Sendable {
  private static let version: UInt32 = 1
  private static let maximumEntries: Int64 = 1 << 24

  /// For the region that wrote it.
  package var claim: AcknowledgementClaim
  /// See ``Subscription/resetToken``.
  package var resetToken: Int64
  /// The same messages for other regions.
  package var progress: SubscriptionReport.Progress?

  package init(_ claim: AcknowledgementClaim, resetToken: Int64, progress: SubscriptionReport.Progress? = nil) {
    (self.claim, self.resetToken, self.progress) = (claim, resetToken, progress)
  }

  package var encoded: [UInt8] {
    var coded: CodedIntent = CodedIntent()
    (coded.version, coded.resetToken, coded.bounds) = (Self.version, resetToken, claim.entries.bounds)
    if let end: Position = claim.cumulativeEnd { coded.cumulativeEnd = CodedPosition(end) }
    for (position, part) in claim.batches.sorted(by: { $0.key < $1.key }) {
      var batch: CodedIntent.Part = CodedIntent.Part()
      (batch.position, batch.size) = (CodedPosition(position), UInt32(part.size))
      batch.messages = part.words.map { UInt64(bitPattern: $0) }
      coded.parts.append(batch)
    }
    if let progress { coded.report = .init(SubscriptionReport("", .progress(progress)).encoded) }
    return coded.encoded
  }

  package init(decoding bytes: [UInt8]) throws {
    let coded: CodedIntent = try CodedIntent(serializedBytes: bytes)
    guard coded.version == Self.version else { throw InvalidReport("an intent has version \(coded.version)") }
    self.init(AcknowledgementClaim(), resetToken: coded.resetToken)
    claim.entries = try SpanSet(bounds: coded.bounds)
    if coded.hasCumulativeEnd { claim.cumulativeEnd = coded.cumulativeEnd.position }
    for batch in coded.parts {
      let size: Int = Int(batch.size)
      guard (1...BatchPart.maximumSize).contains(size), batch.messages.count == (size + 63) / 64 else {
        throw InvalidReport("an intent has a batch of \(size) messages in \(batch.messages.count) words")
      }
      claim.insert(batch.position.position, BatchPart(batch.messages.map { Int64(bitPattern: $0) }, size: size))
    }
    try requireCountable()
    guard !coded.report.isEmpty else { return }
    guard case .progress(let progress) = try SubscriptionReport(decoding: coded.report).content else {
      throw InvalidReport("an intent deletes its subscription")
    }
    self.progress = progress
  }

  /// One body with the effect of all. Nil if one is unreadable, or if they differ in more than their messages.
  package static func merging(_ bodies: [[UInt8]]) -> [UInt8]? {
    let decoded: [IntentBody] = bodies.compactMap { try? IntentBody(decoding: $0) }
    guard decoded.count == bodies.count, var merged: IntentBody = decoded.first else { return nil }
    for body in decoded.dropFirst() {
      guard body.withoutMessages == merged.withoutMessages else { return nil }
      merged.claim.formUnion(body.claim)
      if let added: MessageSet = body.progress?.acknowledged { merged.progress?.acknowledged.formUnion(added) }
    }
    // Together they may exceed what a reader accepts.
    let bytes: [UInt8] = merged.encoded
    return (try? IntentBody(decoding: bytes)) == nil ? nil : bytes
  }

  private var withoutMessages: IntentBody {
    var body: IntentBody = IntentBody(AcknowledgementClaim(), resetToken: resetToken, progress: progress)
    body.progress?.acknowledged = MessageSet()
    return body
  }

  private func requireCountable() throws(InvalidReport) {
    let end: Position = claim.cumulativeEnd ?? .earliest
    guard (-1..<Int64.max).contains(end.entryID) else { throw InvalidReport("an intent has an invalid position") }
    var room: Int64 = Self.maximumEntries
    for span in claim.entries.spans where span.last > end {
      let after: Position = max(span.after, end)
      guard after.ledgerID == span.last.ledgerID, span.last.entryID - room <= after.entryID else {
        throw InvalidReport("an intent names too many entries")
      }
      room -= span.last.entryID - after.entryID
    }
  }
}
