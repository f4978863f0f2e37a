import Access
import Bytes
import Catalog
import Protobuf
import TopicLog

/// Bytes that are not a valid report, reply or record.
package struct InvalidReport: Error, CustomStringConvertible {
  package let description: String

  init(_ reason: String) { description = "invalid subscription state: \(reason)" }

  static func checked(region: String) throws(InvalidReport) -> String {
    guard region.utf8.count <= 255 else { throw InvalidReport("a region's name is longer than 255 bytes") }
    return region
  }
}

extension Message {
  /// Encoding fails only for a missing required field, and `replication.proto` has none.
  var encoded: [UInt8] { (try? serializedBytes()) ?? [] }
}

/// What one region tells another about a subscription.
package struct SubscriptionReport: Hashable, Sendable {
  /// See `Report` in `replication.proto`.
  package struct Progress: Hashable, Sendable {
    package var generation: SubscriptionGeneration
    var start: OriginVector
    var acknowledged: MessageSet = MessageSet()
    package var isFlagged: Bool = false
    package var isResync: Bool = false
    package var properties: [UInt8] = []
    var wantsSave: Bool = false
    var readsView: Bool = false
    var skippedView: Bool = false
    var consumerKind: ConsumerKind = ConsumerKind()
    var tableRuns: TableRuns = TableRuns()
    var idFloor: MessageIDLevel = MessageIDLevel(rawValue: 0)
    package var barrier: ReportBarrier?

    /// Returns whether there were any.
    @discardableResult
    package mutating func removeAcknowledgements(of origin: OriginKey, after last: Position) -> Bool {
      guard let end = acknowledged.ends[origin], end > last else { return false }
      acknowledged.remove(origin, after: last, through: .latest)
      return true
    }
  }

  package enum Content: Hashable, Sendable {
    case progress(Progress)
    case deleted(epoch: Int64, failoverEpoch: Int? = nil)
  }

  package var subscription: String
  package var content: Content

  package init(_ subscription: String, _ content: Content) {
    (self.subscription, self.content) = (subscription, content)
  }

  /// Whether it can acknowledge or skip only messages that were published in `region`.
  package func isLimited(toMessagesOf region: String) -> Bool {
    guard case .progress(let progress) = content else { return false }
    func isOwn(_ origin: OriginKey) -> Bool { origin.region == region }
    return progress.start.keys.allSatisfy(isOwn) && progress.acknowledged.entries.keys.allSatisfy(isOwn)
      && progress.acknowledged.batches.keys.allSatisfy(isOwn)
  }

  package init(decoding bytes: some Collection<UInt8>) throws {
    let coded = try CodedReport(serializedBytes: bytes)
    try TextLimits.check(coded.subscription, "subscription name")
    try TextLimits.check(SubscriptionProperties.decode(Array(coded.properties)), "subscription properties")
    let times = [coded.deletedEpoch, coded.generation.epoch, coded.generation.startedAtMs, coded.kindSinceMs]
    guard times.allSatisfy({ SubscriptionGeneration.validTimes.contains($0) }) else {
      throw InvalidReport("an epoch is out of range")
    }
    subscription = coded.subscription
    let barrier: ReportBarrier? =
      coded.hasBarrier
      ? ReportBarrier(
        intents: try MessageSet(coded.barrier).ends, delivered: try MessageSet(coded.delivered).ends,
        endsInGap: coded.endsInGap, held: try MessageSet(coded.held).ends)
      : nil
    content =
      coded.deletedEpoch > 0
      ? .deleted(
        epoch: coded.deletedEpoch, failoverEpoch: SubscriptionGeneration.decoded(failoverEpoch: coded.nextFailoverEpoch)
      )
      : .progress(
        Progress(
          generation: try SubscriptionGeneration(coded.generation), start: try MessageSet(coded.start).ends,
          acknowledged: try MessageSet(coded.acknowledged), isFlagged: coded.isFlagged, isResync: coded.isResync,
          properties: Array(coded.properties), wantsSave: coded.wantsSave, readsView: coded.readsView,
          skippedView: coded.skippedView,
          consumerKind: ConsumerKind(isTable: coded.isTable, sinceMs: coded.kindSinceMs),
          tableRuns: try TableRuns(coded.tableRuns), idFloor: MessageIDLevel(rawValue: coded.idFloor), barrier: barrier)
      )
  }

  package var encoded: [UInt8] { coded.encoded }

  var coded: CodedReport {
    var coded = CodedReport()
    coded.subscription = subscription
    switch content {
    case .deleted(let epoch, let failoverEpoch):
      coded.deletedEpoch = epoch
      coded.nextFailoverEpoch = SubscriptionGeneration.encoded(failoverEpoch: failoverEpoch)
    case .progress(let progress):
      (coded.generation, coded.start) = (progress.generation.coded, MessageSet(through: progress.start).coded)
      (coded.acknowledged, coded.properties) = (progress.acknowledged.coded, .init(progress.properties))
      (coded.isFlagged, coded.isResync, coded.wantsSave) = (progress.isFlagged, progress.isResync, progress.wantsSave)
      (coded.readsView, coded.skippedView) = (progress.readsView, progress.skippedView)
      (coded.isTable, coded.kindSinceMs) = (progress.consumerKind.isTable, progress.consumerKind.sinceMs)
      if progress.tableRuns != TableRuns() { coded.tableRuns = progress.tableRuns.coded }
      coded.idFloor = progress.idFloor.rawValue
      if let barrier: ReportBarrier = progress.barrier {
        coded.barrier = MessageSet(through: barrier.intents).coded
        coded.delivered = MessageSet(through: barrier.delivered).coded
        coded.endsInGap = barrier.endsInGap
        if !barrier.held.isEmpty { coded.held = MessageSet(through: barrier.held).coded }
      }
    }
    return coded
  }
}

/// The answer to a ``SubscriptionReport``. See `Reply` in `replication.proto`.
package enum SubscriptionReply: Hashable, Sendable {
  case applied(backlogEntries: Int64, excluded: OriginVector)
  /// Applied, except for what transactions keep back. That can change without another acknowledgement.
  case provisional(backlogEntries: Int64, excluded: OriginVector, problem: String?)
  case busy
  case resync
  case refused(String)

  /// Whether the receiver distrusts acknowledgements of messages that it has yet to deliver.
  package var withholds: Bool {
    if case .provisional(_, _, .some) = self { true } else { false }
  }

  package init(decoding bytes: some Collection<UInt8>) throws {
    let coded = try CodedReply(serializedBytes: bytes)
    let reason: String = String(decoding: coded.reason.utf8.prefix(500), as: UTF8.self)
    switch coded.outcome {
    case .applied where coded.isProvisional:
      self = .provisional(
        backlogEntries: coded.backlogEntries, excluded: try MessageSet(coded.excluded).ends,
        problem: reason.isEmpty ? nil : reason)
    case .applied: self = .applied(backlogEntries: coded.backlogEntries, excluded: try MessageSet(coded.excluded).ends)
    case .busy: self = .busy
    case .resync: self = .resync
    default: self = .refused(reason)
    }
  }

  package var encoded: [UInt8] {
    var coded = CodedReply()
    switch self {
    case .applied(let backlog, let excluded):
      (coded.outcome, coded.backlogEntries, coded.excluded) = (.applied, backlog, MessageSet(through: excluded).coded)
    case .provisional(let backlog, let excluded, let problem):
      (coded.outcome, coded.backlogEntries, coded.excluded) = (.applied, backlog, MessageSet(through: excluded).coded)
      (coded.isProvisional, coded.reason) = (true, problem ?? "")
    case .busy: coded.outcome = .busy
    case .resync: coded.outcome = .resync
    case .refused(let reason): (coded.outcome, coded.reason) = (.refused, reason)
    }
    return coded.encoded
  }
}
