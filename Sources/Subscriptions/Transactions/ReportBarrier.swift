import Access
import TopicLog

/// Comes with the reports of a subscription whose acknowledgements include those of atomic transactions. A region must not apply
/// these by report: without the transaction's messages, an input would be consumed and its output missing.
package struct ReportBarrier: Hashable, Sendable {
  /// For each origin, a position at or after the last intent that the sender has applied.
  var intents: OriginVector
  /// The receiver has been sent all that it will get of the sender's own entries up to here.
  var delivered: OriginVector

  /// - Parameter replicated: the cursor of the replicator to the receiver.
  package init(intents: OriginVector, local: OriginKey, replicated: Position) {
    // An earlier incarnation sends nothing more.
    self.intents = intents.filter { $0.key == local || $0.key.region != local.region }
    delivered = replicated > .earliest ? [local: replicated] : [:]
  }

  init(intents: OriginVector, delivered: OriginVector) { (self.intents, self.delivered) = (intents, delivered) }
}

/// Decides whether a region has every intent that a ``ReportBarrier`` names.
package struct BarrierCheck: Sendable {
  /// By region, what it has last said about its stream. A watermark stays behind if the stream ends with skipped entries.
  private var delivered: [String: (origin: OriginKey, position: Position)] = [:]

  package init() {}

  package mutating func hear(_ barrier: ReportBarrier, from sender: String) {
    let own: OriginVector = barrier.delivered.filter { $0.key.region == sender }
    guard own.count == 1, let (origin, position) = own.first else { return }
    delivered[sender] = (origin, position)
  }

  /// Only the sender and the active region count: a failover has judged the intents of any other, which may never return.
  package func hasArrived(
    _ barrier: ReportBarrier, from sender: String, active: String?, local: String, watermarks: OriginVector
  ) -> Bool {
    barrier.intents.allSatisfy { origin, position in
      guard origin.region != local, origin.region == sender || origin.region == active else { return true }
      if let known = delivered[origin.region], known.origin != origin || known.position >= position { return true }
      return watermarks[origin] ?? .earliest >= position
    }
  }
}

/// The last place in a log where an intent was void or may have been lost. Other regions' reports can include its acknowledgements.
package struct MissedIntents: Hashable, Sendable {
  package var position: Position
  package var epoch: Int64

  package init(position: Position, epoch: Int64) { (self.position, self.epoch) = (position, epoch) }

  package init?(properties: [String: Int64]) {
    guard let position: Position = properties[.missedIntentLedger, .missedIntentEntry] else { return nil }
    self.init(position: position, epoch: properties[.missedIntentEpoch] ?? 0)
  }

  /// Keeps a later place or epoch that the properties have.
  package func add(to properties: inout [String: Int64]) {
    let known: MissedIntents = MissedIntents(properties: properties) ?? self
    properties[.missedIntentLedger, .missedIntentEntry] = max(position, known.position)
    properties[.missedIntentEpoch] = max(epoch, known.epoch)
  }

  /// Whether to ignore the acknowledgements of a report with a barrier. The active region of a later epoch is believed,
  /// because its verdict holds everywhere. So is every region once all are active.
  package func distrusts(_ sender: String, markDelete: Position, active: String?, epoch current: Int64) -> Bool {
    markDelete < position && active != nil && (sender != active || current <= epoch)
  }
}
