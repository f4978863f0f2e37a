import EventLoops
import LinkWire
import PulsarClient
import Topics
import Transport

/// Exchanges one topic's table and offers with one linked region, one request at a time. Confined to the topic's loop.
final class RelayNeighbor: @unchecked Sendable {
  /// What the neighbor must do if the topic is not loaded there.
  enum Demand: Comparable, Sendable {
    case nothing, load, create
  }

  struct Reply {
    /// Empty if the topic does not exist.
    var exchange: RelayExchange
    var link: Link
    var connection: PulsarConnection
  }

  /// The time between two exchanges while watermarks move.
  static let interval: TimeAmount = .milliseconds(500)
  /// The shortest time between two exchanges.
  private static let spacing: TimeAmount = .milliseconds(20)

  let region: String
  /// The epoch of the local grant that the neighbor has saved, or has no use for.
  private(set) var grantedEpoch: Int64 = 0
  /// Why the last exchange had no effect.
  private(set) var problem: String?
  private let topic: Topic
  private let service: ReplicationService
  private var known: RelayTable = RelayTable()
  private var connection: PulsarConnection?
  private var polls: PollSchedule = PollSchedule(from: interval, to: .seconds(4), now: .now())
  private var lastRequest: NIODeadline = .distantPast
  private var isAsking: Bool = false
  private var isUrgent: Bool = false
  private var isHurried: Bool = false
  private var failures: Int = 0

  init(_ region: String, of topic: Topic, service: ReplicationService) {
    (self.region, self.topic, self.service) = (region, topic, service)
  }

  /// The problem, once it has lasted for a few attempts.
  var lastingProblem: String? { failures >= service.configuration.failuresUntilBlocked ? problem : nil }

  /// A region that does not answer is not waited for: it asks for itself when it needs the table.
  func isQuiet(_ table: RelayTable) -> Bool { lastingProblem != nil || !isAsking && !table.hasNews(for: known) }

  /// The next exchange loads the topic in the neighbor.
  func markUrgent() { isUrgent = true }

  /// Entries wait for the next exchange.
  func hurry() {
    (isUrgent, isHurried) = (true, true)
    polls.changed(now: .now())
  }

  /// The neighbor has sent a request, and gets `answered` in the reply.
  func heard(_ table: RelayTable, answered: RelayTable) {
    known = table
    known.merge(answered)
    if !isHurried { isUrgent = false }
  }

  /// When the next exchange is due; nil if none is needed.
  func due(_ table: RelayTable, demand: Demand) -> NIODeadline? {
    guard !isAsking else { return nil }
    if isHurried, failures == 0 { return lastRequest + Self.spacing }
    guard isHurried || table.hasNews(for: known) else { return demand == .nothing ? nil : polls.next }
    return failures == 0 ? lastRequest + Self.interval : polls.next
  }

  /// - Parameter completion: gets nil if the neighbor has said nothing about the topic.
  func send(_ exchange: RelayExchange, epoch: Int64, demand: Demand, completion: @escaping @Sendable (Reply?) -> Void) {
    let link: Link = service.link(to: region)
    let demand: Demand = max(demand, isUrgent ? .load : .nothing)
    let wasHurried: Bool = isHurried
    (isAsking, isUrgent, isHurried, lastRequest) = (true, false, false, .now())
    polls.asked(now: lastRequest)
    owner(over: link).flatMap { [self] connection in
      self.connection = connection
      return request(exchange, demand: demand, over: link, on: connection).flatMapThrowing {
        ($0.outcome, Reply(exchange: try RelayExchange(decoding: Array($0.body)), link: link, connection: connection))
      }
    }.whenComplete { [self] result in
      isAsking = false
      switch result {
      case .failure(let error):
        (connection, isUrgent, isHurried) = (nil, isUrgent || demand > .nothing, isHurried || wasHurried)
        note(problem: link.status.isUp ? "\(region): \(ErrorText.describe(error))" : "the link to \(region) is down")
        completion(nil)
      case .success((let outcome, let reply)):
        known = reply.exchange.table
        known.merge(exchange.table)
        if outcome == .answered || outcome == .disabled { grantedEpoch = epoch }
        note(
          problem: outcome == .disabled ? "\(region) does not accept relayed messages from \(topic.localCluster)" : nil)
        completion(outcome == .answered || outcome == .absent ? reply : nil)
      }
    }
  }

  private func note(problem: String?) {
    if failures == 0, problem != nil { polls.changed(now: .now()) }
    (self.problem, failures) = (problem, problem == nil ? 0 : failures + 1)
  }

  private func owner(over link: Link) -> EventLoopFuture<PulsarConnection> {
    let loop: any EventLoop = topic.eventLoop
    guard !topic.awaitsDeletion(in: region) else {
      return loop.makeFailedFuture(LinkError("waiting for the region to delete its earlier copy of the topic"))
    }
    if let connection, connection.isActive { return loop.makeSucceededFuture(connection) }
    return link.owner(of: topic.name, on: loop)
  }

  private func request(
    _ exchange: RelayExchange, demand: Demand, over link: Link, on connection: PulsarConnection
  ) -> EventLoopFuture<LinkRelayReply> {
    guard connection.linkCapabilities.supports(.relay) else {
      // Another broker of the region may have been upgraded by the next time.
      self.connection = nil
      return topic.eventLoop.makeSucceededFuture(.with { $0.outcome = .disabled })
    }
    var message: LinkRelay = LinkRelay()
    (message.topic, message.loads, message.creates) = (topic.name.description, demand >= .load, demand == .create)
    if demand == .create, topic.name.partition != nil {
      message.partitions = UInt32(clamping: link.partitions(of: topic.name.partitionedTopic) ?? 0)
    }
    do { message.body = .init(try exchange.encoded()) } catch { return topic.eventLoop.makeFailedFuture(error) }
    return connection.request(message, timeout: service.configuration.requestTimeout)
  }
}
