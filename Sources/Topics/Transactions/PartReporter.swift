import Catalog
import EventLoops
import PulsarWire
import Statistics
import TopicLog
import Transactions

/// Tells the coordinators about a topic's undecided transactions. Confined to the topic's loop.
final class PartReporter: @unchecked Sendable {
  /// Reports can be lost, so they are repeated.
  private static let intervalMs: Int64 = 2000
  private static let resumeInterval: TimeAmount = .milliseconds(100)

  private var changed: Set<TransactionID> = []
  /// Parts whose last report said that they wait for inputs.
  private var waiting: Set<TransactionID> = []
  /// When a message of each part last asked for a resume record, and the parts whose next report says so.
  private var resumeTimes: [TransactionID: NIODeadline] = [:]
  private var resuming: Set<TransactionID> = []
  private var mayHaveInputs: Bool = false
  private var isScheduled: Bool = false
  private var timer: Scheduled<Void>?

  /// Reports the part at the end of this turn of the loop.
  func report(_ id: TransactionID, of topic: Topic) {
    changed.insert(id)
    schedule(topic)
  }

  /// Is called for as long as a message waits, because the coordinator ignores requests that precede the adoption.
  func requestResume(of id: TransactionID, _ topic: Topic) {
    if let last: NIODeadline = resumeTimes[id], .now() - last < Self.resumeInterval { return }
    resumeTimes[id] = .now()
    resuming.insert(id)
    report(id, of: topic)
  }

  /// A transaction has ended, which others may have waited for.
  func ended(_ id: TransactionID, in topic: Topic) {
    resumeTimes[id] = nil
    guard !waiting.isEmpty else { return }
    waiting.remove(id)
    mayHaveInputs = true
    schedule(topic)
  }

  /// Repeats the reports for as long as a part is undecided.
  func keepReporting(_ topic: Topic) {
    guard timer == nil, topic.state != .closed, topic.transactionDesk?.buffer.open.isEmpty == false else { return }
    timer = topic.eventLoop.scheduleTask(in: .milliseconds(Self.intervalMs)) { [self, weak topic] in
      timer = nil
      guard let topic else { return }
      let nowMs: Int64 = WallClock.nowMs()
      for (id, part) in topic.transactionDesk?.buffer.open ?? [:]
      where abs(nowMs - part.first.storedAtMs) >= Self.intervalMs / 2 { changed.insert(id) }
      send(topic)
      keepReporting(topic)
    }
  }

  func stop() { timer.take()?.cancel() }

  private func schedule(_ topic: Topic) {
    guard !isScheduled else { return }
    isScheduled = true
    topic.eventLoop.execute { [self] in
      isScheduled = false
      send(topic)
    }
  }

  private func send(_ topic: Topic) {
    guard topic.state != .closed, let desk: TransactionDesk = topic.transactionDesk else { return }
    if exchange(&mayHaveInputs, with: false) { changed.formUnion(waiting.filter { !desk.buffer.awaitsInputs($0) }) }
    var parts: [TransactionPart] = Self.parts(exchange(&changed, with: []), of: topic)
    for index in parts.indices where resuming.contains(parts[index].id) { parts[index].awaitsResume = true }
    resuming = []
    for part in parts { if part.awaitsInputs { waiting.insert(part.id) } else { waiting.remove(part.id) } }
    guard !parts.isEmpty, let reporter = topic.services.transactionReporter.withLockedValue({ $0 }) else { return }
    reporter.report(parts)
  }

  /// Those of `ids` that are undecided, in order.
  static func parts(_ ids: some Sequence<TransactionID>, of topic: Topic) -> [TransactionPart] {
    guard let desk: TransactionDesk = topic.transactionDesk else { return [] }
    let (local, entered): (String, Int) = (topic.localCluster, topic.transactions.enteredEpoch)
    let destinations: [String] = topic.sharedPolicies.value.plan.remoteClusters.sorted()
    var gaps: [String: ReplicationGaps]?
    return ids.sorted().compactMap { id in
      guard let open: OpenPart = desk.buffer.open[id] else { return nil }
      var part: TransactionPart = TransactionPart(
        id: id, topic: topic.name, region: open.origin?.region ?? local, epoch: open.epoch, isLocal: open.origin == nil)
      (part.begin, part.messages, part.hasIntents) = (open.begin, open.messages, !open.intents.isEmpty)
      (part.awaitsInputs, part.enteredEpoch, part.destinations) = (desk.buffer.awaitsInputs(id), entered, destinations)
      if open.origin == nil, !open.role.text.isEmpty, desk.gate.lacksReach(of: id) { part.lacksReach = true }
      if open.origin != nil { part.arrivedAtMs = open.first.storedAtMs }
      part.emptyInEpoch = topic.progressCursor.properties[.emptyEpoch].map { Int($0) }
      if let marker: OpenPart.Marker = open.marker {
        // A region that the marker does not count never completes it, and asks the one that wrote it.
        part.marker = TransactionPart.Marker(
          outcome: marker.record.outcome, epoch: marker.epoch, region: marker.origin?.region ?? local,
          participants: marker.record.participants[local] ?? TransactionLimits.participants + 1)
        if open.entries < marker.record.entries {
          gaps = gaps ?? topic.inboundGaps
          // Without a gap, the others are on their way, or have come as history.
          part.contents = hasGap(open, of: part.region, marker, gaps ?? [:]) ? .broken : .awaited
          // Only a third region's entries can arrive after the marker. A failover would judge an awaited part void.
          if part.contents == .awaited, open.entries == 0, destinations.count == 1, marker.origin != nil,
            part.emptyInEpoch ?? -1 >= marker.epoch
          {
            part.contents = .whole
          }
        }
      }
      if open.hasVoidInputs { (part.contents, part.hasVoidInputs) = (.broken, true) }
      return part
    }
  }

  private static func hasGap(
    _ part: OpenPart, of origin: String, _ marker: OpenPart.Marker, _ gaps: [String: ReplicationGaps]
  ) -> Bool {
    // The positions of an earlier incarnation's gaps say nothing.
    let sinceMs: Int64 = (part.begin?.openedAtMs ?? part.first.storedAtMs) - TransactionLimits.clockSkewMs
    // Any region may have resumed it, and the gap may have swallowed the resume record too.
    let mayBeResumed: Bool = marker.epoch > part.epoch && part.intents.isEmpty
    return gaps.contains { region, gaps in
      gaps.records.contains {
        let through: Position = Position(ledgerID: $0.throughLedgerId, entryID: $0.throughEntryId)
        return $0.recordedAtMs >= sinceMs && (region == origin ? through >= marker.record.first : mayBeResumed)
      }
    }
  }
}
