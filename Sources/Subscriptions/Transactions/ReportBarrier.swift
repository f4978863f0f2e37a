import Access
import TopicLog

/// Comes with the reports of a subscription whose acknowledgements include those of atomic transactions. A region must not apply
/// these by report: without the transaction's messages, an input would be consumed and its output missing.
package struct ReportBarrier: Hashable, Sendable {
  /// For each origin, a position at or after the last intent that the sender has applied.
  package var intents: OriginVector
  /// The receiver has been sent all that it will get of the sender's own entries up to here.
  var delivered: OriginVector
  /// Whether the last of those were skipped. The report can overtake the notice of that gap.
  var endsInGap: Bool
  /// The last entry of each origin that the sender has. Empty if its release does not report them.
  package var held: OriginVector = [:]

  /// - Parameter replicated: the cursor of the replicator to the receiver.
  package init(intents: OriginVector, local: OriginKey, replicated: Position, endsInGap: Bool = false) {
    // An earlier incarnation sends nothing more.
    self.intents = intents.filter { $0.key == local || $0.key.region != local.region }
    delivered = replicated > .earliest ? [local: replicated] : [:]
    self.endsInGap = endsInGap
  }

  init(intents: OriginVector, delivered: OriginVector, endsInGap: Bool = false, held: OriginVector = [:]) {
    (self.intents, self.delivered, self.endsInGap, self.held) = (intents, delivered, endsInGap, held)
  }

  /// Whether intents may be missing at the end of the receiver's log.
  package func revealsGap(after watermarks: OriginVector) -> Bool {
    endsInGap && delivered.contains { watermarks[$0.key] ?? .earliest < $0.value }
  }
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

  /// Whether the sender has applied intents of a lost region that are missing here. Their transactions are void, unless the
  /// active region has them.
  package func lacksIntents(of lost: [String], in barrier: ReportBarrier, watermarks: OriginVector) -> Bool {
    barrier.intents.contains { origin, position in
      guard lost.contains(origin.region), watermarks[origin] ?? .earliest < position else { return false }
      return delivered[origin.region].map { $0.origin != origin || $0.position < position } ?? true
    }
  }
}

/// The last place in a log where an intent was void or may have been lost. Other regions' reports can include its acknowledgements.
package struct MissedIntents: Hashable, Sendable {
  package var position: Position
  /// The epoch whose active region has found the same transactions void, so that its reports are believed; 0 if there is none.
  package var epoch: Int64

  package init(position: Position, epoch: Int64) { (self.position, self.epoch) = (position, epoch) }

  /// What is missed in its own epoch is missed only here. The region that wrote an intent keeps it after a failback.
  /// - Parameter writer: nil if it is not known. It cannot be the active region of the very next epoch.
  package init(position: Position, writtenIn written: Int64, by writer: String?, active: String?, epoch current: Int64)
  {
    let isJudged: Bool = written < current && writer.map { $0 != active } ?? (written == current - 1)
    self.init(position: position, epoch: isJudged ? current : 0)
  }

  package init?(properties: [String: Int64]) {
    guard let position: Position = properties[.missedIntentLedger, .missedIntentEntry] else { return nil }
    self.init(position: position, epoch: properties[.missedIntentEpoch] ?? 0)
  }

  /// - Parameter backlog: the first entry that any replicated subscription has not acknowledged.
  package func add(to properties: inout [String: Int64], backlog: Position) {
    let known: MissedIntents? = MissedIntents(properties: properties)
    properties[.missedIntentLedger, .missedIntentEntry] = max(position, known?.position ?? position)
    guard position > backlog || known == nil else { return }
    properties[.missedIntentEpoch] = known.map { $0.position > backlog && $0.epoch != epoch } == true ? 0 : epoch
  }

  /// Whether to withhold what a report with a barrier acknowledges before ``position``. Once all regions are active,
  /// topics arrive independently, and every region is believed.
  /// - Parameter backlog: the first entry that the subscription has not acknowledged.
  package func distrusts(_ sender: String, backlog: Position, active: String?, epoch current: Int64) -> Bool {
    backlog < position && active != nil && (sender != active || epoch == 0 || current != epoch)
  }
}
