import Catalog
import EventLoops
import PulsarWire
import Telemetry
import TopicLog
import Topics

/// What the last comparison with the remote's watermark has found in a log that lacks that entry.
enum RollbackCheck: Equatable, Sendable {
  /// The remote has all of the log up to here.
  case older(through: Position)
  /// The log has newer entries at positions that the remote has passed, so they cannot be sent.
  case reused
}

/// Finds out whether this region has gone back in time, before all up to the remote's watermark is taken for stored.
extension Replicator {
  /// The local positions after the lower bound that the remote has, and this log has lost.
  var lostPositions: ClosedRange<Position>? {
    get {
      guard let after = cursor.properties[.lostAfterLedger, .lostAfterEntry],
        let through = cursor.properties[.lostThroughLedger, .lostThroughEntry], after < through
      else { return nil }
      return after...through
    }
    set {
      cursor.properties[.lostAfterLedger, .lostAfterEntry] = newValue?.lowerBound
      cursor.properties[.lostThroughLedger, .lostThroughEntry] = newValue?.upperBound
    }
  }

  var lastShared: Position { rollback == .reused ? state.acknowledged : lastSentAnywhere }

  var unverifiedAfter: Position? {
    // An open stream has compared the watermark, and so has the confirmation of an entry from after the start.
    guard state.stage.flow == nil, min(state.acknowledged, state.lastStored ?? .earliest).ledgerID < topic.startLedger
    else { return nil }
    let known: Position = max(state.acknowledged, topic.restoredThrough ?? .earliest)
    if case .older(let through)? = rollback { return max(known, through) }
    return known
  }

  /// Whether a third region may have entries between two of this stream that the log has lost. It may be unreachable, so
  /// this cannot wait until a restore is known.
  func mayBranch(between previous: Position, and position: Position) -> Bool {
    guard previous.ledgerID < position.ledgerID, previous.ledgerID < topic.startLedger else { return false }
    return topic.runningReplicators.values.contains {
      guard let other = $0 as? Replicator, other !== self else { return false }
      return other.state.acknowledged < position || other.lostPositions != nil
    }
  }

  func verify(_ stamp: OriginStamp?, of stream: OutboundStream) {
    // Their ledgers were re-attached.
    if let lost = lostPositions, topic.log.contains(lost.upperBound) { lostPositions = nil }
    guard let stamp else { return fill(stream) }
    let watermark = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    let known: Position = max(
      topic.log.trimmedThrough, topic.restoredThrough ?? .earliest, state.lastStored ?? .earliest)
    guard watermark > known, !topic.log.contains(watermark), let inquiry = restoreInquiry else {
      return compare(stamp, of: stream)
    }
    // A log without an earlier entry may belong to a topic that was deleted and created again.
    let before: Position = topic.log.position(before: watermark) ?? topic.log.trimmedThrough
    let isHole: Bool = before > .earliest
    if isHole {
      let earlier: ClosedRange<Position> = lostPositions ?? before...watermark
      lostPositions = min(earlier.lowerBound, before)...max(earlier.upperBound, watermark)
    }
    let isRefilled: Bool = topic.restoredThrough != nil || topic.inboundRefill != nil
    let sign: SignOfLoss = isHole ? .hole : watermark.ledgerID < topic.startLedger && !isRefilled ? .restart : .none
    eventLoop.makeFutureWithTask { [topic, link, cursor] in
      if isHole { try await cursor.flush() }
      try await inquiry.noteUnknown(Shortfall.Entry(stamp), of: topic.name, sign, heldBy: link.remote)
    }.whenComplete { [weak self] result in
      guard let self, isOpening(stream.epoch), self.stream === stream else { return stream.close() }
      switch result {
      case .failure(let error): fail(stream.epoch, "failed to check for a restore: \(error)")
      case .success: compare(stamp, of: stream)
      }
    }
  }

  /// The entry at the watermark must be the remote's. If there is none, the one before it must not be newer.
  private func compare(_ stamp: OriginStamp, of stream: OutboundStream) {
    let watermark = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    let last: Position? = topic.log.contains(watermark) ? watermark : topic.log.position(before: watermark)
    guard stamp.storedAtMs != 0, let last, last > state.acknowledged else {
      rollback = nil
      return opened(stream, at: watermark)
    }
    topic.log.read(from: last, maxEntries: 1, maxBytes: 1) { [weak self] result in
      guard let self, isOpening(stream.epoch), self.stream === stream else { return stream.close() }
      switch result {
      case .failure(let error): fail(stream.epoch, "failed to read the local log: \(error)")
      case .success(let entries):
        let ownMs: Int64? = entries.first.flatMap(EntryFilter.countersBefore)?.storedAtMs
        guard let ownMs, last == watermark ? ownMs != stamp.storedAtMs : ownMs > stamp.storedAtMs else {
          rollback = ownMs == nil ? nil : .older(through: last)
          return opened(stream, at: watermark)
        }
        rollback = .reused
        topic.marks.note(.restore)
        perform(state.isOther(watermark, epoch: stream.epoch))
        logger.error("replication is stuck", metadata: ["reason": "\(state.reason)"])
      }
    }
  }
}
