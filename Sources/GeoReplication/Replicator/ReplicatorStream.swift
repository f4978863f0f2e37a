import EventLoops
import PulsarClient
import PulsarWire
import TopicLog

/// One stream of a replicator: a producer on a connection of the link. It ends once.
///
/// Confined to the topic's loop, which is the connection's.
final class ReplicatorStream: ConnectionProducer, @unchecked Sendable {
  /// Its number among the streams of the replicator.
  let epoch: UInt64
  let writer: LinkStreamWriter
  /// Its part of the link's in-flight budget.
  let share: BudgetShare
  /// When it was opened, in milliseconds since 1970.
  let openedAtMs: Int64
  /// How the remote acknowledges.
  let mode: Mode
  var markers: MarkersInFlight = MarkersInFlight()
  /// The epoch of the relay grant that the entries being sent are stamped with.
  var grantEpoch: Int64 = 0
  private weak var replicator: Replicator?

  enum Mode: Sendable {
    /// Watermarks of a Meridian region.
    case watermark
    /// Receipts that carry the position in the source.
    case position
    /// Receipts in order.
    case ordered
  }

  var connection: PulsarConnection { writer.connection }

  var gapDelivery: ReplicatorStage.GapDelivery {
    guard mode == .watermark else { return .unsupported }
    return connection.linkCapabilities.supports(.gaps) ? .message : .onOpen
  }
  /// The entry after this position is held back by a pause, so reading it again is of no use.
  var pausedAfter: Position?

  init(epoch: UInt64, connection: PulsarConnection, replicator: Replicator) {
    self.epoch = epoch
    self.writer = LinkStreamWriter(
      on: connection, of: replicator.link, in: replicator.topic.name.namespace, from: replicator.link.region)
    self.share = replicator.link.budget.addStream(on: connection, in: replicator.topic.name.namespace) {
      [weak replicator] in replicator?.pump()
    }
    self.replicator = replicator
    self.openedAtMs = WallClock.nowMs()
    if connection.peer != nil {
      mode = .watermark
    } else {
      mode = connection.server.featureFlags.supportsReplDedupByLidAndEid ? .position : .ordered
    }
    writer.onRoom = { [weak replicator] in replicator?.pump() }
    connection.register(self, id: writer.producerID)
  }

  func received(receipt: SendReceiptCommand) {
    guard !writer.isClosed else { return }
    replicator?.received(receipt, on: self)
  }

  func received(error: ProtoCommandSendError) {
    end("the remote region rejected an entry: \(error.message)")
  }

  func closedByBroker(_ command: ProtoCommandCloseProducer) {
    end("the remote region closed the stream")
  }

  func connectionClosed(_ error: PulsarClientError) {
    end("\(error)")
  }

  private func end(_ reason: String) {
    guard !writer.isClosed else { return }
    writer.close()
    replicator?.streamEnded(self, reason)
  }
}
