import Catalog
import EventLoops
import Failover
import FoundationEssentials
import LinkWire
import PulsarClient
import PulsarWire
import Topics
import Transport

/// Asks a destination until it lets a stream send the entries of the next failover epoch. The stream stays open meanwhile,
/// so subscription reports and gap records still travel. Confined to the topic's loop.
final class StreamTurn: @unchecked Sendable {
  /// A broker's requests in flight on one link. Each makes the destination ask every other region.
  static let requestsPerLink: Int = 128

  /// What the destination last said that it waits for.
  private(set) var obstacle: String?
  private let entry: BrokerEntryMetadataView
  private let start: EpochStart?
  private let mark: TurnRequest.MarkNotice?
  private let topic: Topic
  private let link: Link
  private weak var stream: OutboundStream?
  private var since: NIODeadline = .now()
  private var timer: Scheduled<Void>?

  init(
    of stream: OutboundStream, before entry: BrokerEntryMetadataView, start: EpochStart?, in topic: Topic,
    over link: Link
  ) {
    (self.stream, self.entry, self.topic, self.link) = (stream, entry, topic, link)
    (self.start, mark) = (start, topic.marks.notice)
    schedule(in: .zero)
  }

  /// A failover or a refill waits for the stream.
  func hurry() {
    defer { since = .now() }
    if timer != nil, .now() - since > .seconds(1) { schedule(in: .zero) }
  }

  func cancel() {
    stream = nil
    timer.take()?.cancel()
  }

  private func schedule(in delay: TimeAmount) {
    timer?.cancel()
    timer = topic.eventLoop.scheduleTask(in: delay) { [weak self] () -> Void in self?.ask() }
  }

  private func askLater() {
    schedule(in: min(.seconds(2), max(.milliseconds(100), .nanoseconds((.now() - since).nanoseconds / 4))))
  }

  private func ask() {
    timer = nil
    // The request tells the destination that it has every earlier entry of the origin.
    guard stream?.firstUnconfirmed == nil else { return askLater() }
    topic.eventLoop.makeFutureWithTask { [self] in
      try await link.turnRequests.withSlot { try await topic.eventLoop.submit { try self.send() }.get().get() }
    }.whenComplete { [self] result in
      guard let stream else { return }
      switch result {
      case .failure(let error): stream.turnFailed(ErrorText.describe(error))
      case .success(let reply) where reply.hasObstacle:
        obstacle = "\(link.remote) is waiting for \(String(decoding: reply.obstacle.utf8.prefix(300), as: UTF8.self))"
        askLater()
      case .success: stream.turnGranted(epoch: entry.publishEpoch, start: start, markedSeries: mark?.series)
      }
    }
  }

  private func send() throws -> EventLoopFuture<LinkOrderTurnReply> {
    guard let connection = stream?.connection, let peer = connection.peer else { throw CancellationError() }
    var request: TurnRequest = TurnRequest(
      origin: .init(
        region: entry.origin?.region ?? link.region, incarnation: entry.origin?.incarnation ?? link.incarnation),
      epoch: entry.publishEpoch, storedAtMs: entry.origin?.storedAtMs ?? entry.brokerTimestampMs ?? 0,
      owed: try topic.order.owed(to: .init(region: link.remote, incarnation: peer.incarnation)),
      regions: topic.policies.plan.remoteClusters.sorted())
    (request.start, request.mark) = (start, mark)
    request.settledOrigins = topic.marks.settledOrigins(of: request)
    let message: LinkOrderTurn = try .with {
      ($0.topic, $0.body) = (topic.name.description, Data(try PolicyJSON.encode(request)))
    }
    return connection.request(message, timeout: link.configuration.requestTimeout + .seconds(6))
  }
}
