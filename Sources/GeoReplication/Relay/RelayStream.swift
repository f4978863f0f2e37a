import Bytes
import EventLoops
import PulsarClient
import PulsarWire
import TopicLog

/// One stream of a ``RelayLane``: a producer on a connection of the link. Confined to the topic's loop.
final class RelayStream: ConnectionProducer, @unchecked Sendable {
  let link: Link
  let writer: LinkStreamWriter
  let share: BudgetShare
  var window: LinkWindow
  /// What the destination calls the versions of the topic's schemas.
  var schemaVersions: [ByteBuffer: ByteBuffer] = [:]
  var awaitsSchema: Bool = false
  private var lastProgress: NIODeadline = .now()
  private weak var lane: RelayLane?

  init(of lane: RelayLane, over link: Link, on connection: PulsarConnection) {
    (self.lane, self.link) = (lane, link)
    writer = LinkStreamWriter(on: connection, of: link, in: lane.topic.name.namespace, from: lane.route.origin.region)
    share = link.budget.addStream(on: connection, in: lane.topic.name.namespace) { [weak lane] in lane?.pump() }
    window = LinkWindow(bounds: link.configuration.replicator.window)
    window.begin(roundTrip: link.status.pathRoundTrip)
    writer.onRoom = { [weak lane] in lane?.pump() }
    connection.register(self, id: writer.producerID)
  }

  func close() {
    share.close()
    writer.close()
  }

  func acknowledged(_ sum: RelayLaneState.InFlight, oldestSentAt: NIODeadline, now: NIODeadline) {
    lastProgress = now
    window.acknowledged(bytes: sum.bytes, sentAt: sum.sentAt, deliveredWhenSent: sum.deliveredWhenSent, now: now)
    share.acknowledged(sum.bytes, sentAt: oldestSentAt, now: now)
  }

  /// Whether the entries in flight have had no receipt for too long.
  func isStalled(oldestSentAt: NIODeadline?, now: NIODeadline) -> Bool {
    let queued: NIODeadline? = share.review(
      oldestSentAt: oldestSentAt, connectionProgress: writer.connection.lastProgress, now: now)
    guard let oldestSentAt else { return false }
    lastProgress = max(lastProgress, oldestSentAt, queued ?? lastProgress)
    return now - lastProgress >= link.configuration.replicator.stallTimeout
  }

  func received(receipt: SendReceiptCommand) {
    guard !writer.isClosed, let watermark = receipt.watermark else { return }
    lane?.stored(through: Watermark(watermark).position, on: self)
  }

  func received(error: ProtoCommandSendError) { lane?.ended(self, failure: "an entry was rejected: \(error.message)") }

  /// The destination closes the stream when another path takes over, which is not a failure.
  func closedByBroker(_ command: ProtoCommandCloseProducer) { lane?.ended(self, failure: nil) }

  func connectionClosed(_ error: PulsarClientError) { lane?.ended(self, failure: "\(error)") }
}
