import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Statistics
import TopicLog
import Topics

/// Carries the markers of replicated subscriptions to Apache Pulsar.
extension Replicator: MarkerCarrier {
  /// False while the kind of the remote region is unknown.
  var isToPulsar: Bool {
    if let stream { return stream.mode != .watermark }
    guard state.remote.incarnation == nil, link.remoteIncarnation == nil else { return false }
    return state.lastStored != nil || link.status.isUp
  }

  /// How far the remote region has the log. The cursor need not reach the end of a log that has no more entries.
  var storedThrough: Position {
    let log = topic.log
    let hasMore = log.firstPosition(atOrAfter: log.position(after: state.acknowledged)) != nil
    return hasMore ? state.acknowledged : max(state.acknowledged, log.lastConfirmed)
  }

  var markerPeer: MarkerPeer {
    let open = state.stage.flow == nil ? nil : stream
    var obstacle: String?
    if open == nil, !state.stage.isIdle, !state.stage.isReportingIdle {
      obstacle = "snapshots need every region, and \(link.remote) is not connected"
    } else if let open, open.mode == .watermark, !open.connection.linkCapabilities.supports(.streamBarrier) {
      obstacle = "snapshots need every region, and \(link.remote) runs an older release"
    }
    let release: PulsarRelease? = open.flatMap { PulsarRelease(serverVersion: $0.connection.server.serverVersion) }
    return MarkerPeer(
      isPulsar: isToPulsar, stream: open?.epoch, stored: storedThrough, obstacle: obstacle,
      createsCopiesAtEnd: release?.createsCopiesAtEnd == true)
  }

  var unsentEntries: [ClosedRange<Position>] {
    var ranges = [Position.earliest...max(.earliest, chain.start ?? state.acknowledged)]
    let gaps = state.remote.gaps
    for (index, gap) in gaps.records.enumerated() {
      // Gaps whose records were dropped may be anywhere before the oldest record.
      let isOpenEnded = index == 0 && gaps.count > gaps.records.count
      let first = isOpenEnded ? .earliest : Position(ledgerID: gap.fromLedgerId, entryID: gap.fromEntryId &+ 1)
      let last = Position(ledgerID: gap.throughLedgerId, entryID: gap.throughEntryId)
      if first <= last { ranges.append(first...last) }
    }
    return ranges
  }

  func send(_ marker: SubscriptionMarker, onStored: @escaping () -> Void) {
    guard let stream, stream.mode != .watermark else { return }
    guard markers.add(after: state.lastSent, onStored: onStored) else {
      return fail(stream.epoch, "the remote cluster does not acknowledge markers")
    }
    do {
      stream.write(marker: try marker.entry(from: link.region, nowMs: WallClock.nowMs()))
    } catch {
      fail(stream.epoch, "failed to encode a marker: \(error)")
    }
  }

  func requestBarrier() -> EventLoopFuture<Void> {
    guard let stream else { return eventLoop.makeFailedFuture(LinkError("the replication stream is closed")) }
    var message = LinkStreamBarrier()
    message.topic = topic.name.description
    return stream.connection.request(message, timeout: configuration.requestTimeout).map { _ in }
  }

  /// Returns whether the receipt is a marker's. Such a receipt must not confirm an entry.
  func takeMarkerReceipt(_ receipt: SendReceiptCommand, on stream: OutboundStream) -> Bool {
    guard let onStored = markers.take(receipt, mode: stream.mode, oldestEntry: state.oldestInFlight) else {
      return false
    }
    onStored()
    return true
  }
}
