import TopicLog
import Bytes
import Catalog
import EventLoops
import Subscriptions

/// Sends the reports of one topic's subscriptions to one region. Each subscription has at most one report in flight, and waits for
/// no other subscription's reads. Confined to the topic's loop.
final class ReportSender: @unchecked Sendable {
  private struct Answer: Sendable {
    let reply: SubscriptionReply
    /// False if the reply only stands for a failure of the link.
    var isFromRegion: Bool = true
  }

  private typealias Waiting = (report: [UInt8], reply: CheckedContinuation<Answer, Never>)

  /// The size that a report aims for.
  private static let reportBytes: Int = 128 << 10
  /// Bounds the memory of a topic with very many subscriptions.
  private static let maximumInFlight: Int = 256

  private let region: String
  private var inFlight: Set<Name> = []
  private var waiting: [Waiting] = []
  /// The subscription after which the next round starts, if the last one did not reach them all.
  private var resumeAfter: Name?

  init(to region: String) { self.region = region }

  /// Starts every report that is due.
  func send(
    _ all: [(subscription: Subscription, replica: SubscriptionReplica)], of topic: Topic,
    _ host: ReplicatedSubscriptions
  ) {
    let due = all.filter { $0.replica.reporter.dueAt(for: region) != nil }
    let deletions = host.tombstones.unconfirmed(by: region)
    guard !due.isEmpty || !deletions.isEmpty else { return }
    let route: ReportRoute? = topic.subscriptionSync.reportRoute(to: region)
    guard case .open(let maxBytes) = route else {
      for (_, replica) in due {
        replica.reporter.suspend(region)
        replica.refusingRegions.remove(region)
      }
      guard case .closed = route else { return }
      topic.subscriptionSync.transport(to: region)?.wake()
      // No event announces that relays can take over from the stream.
      if topic.policies.plan.relay != nil { host.schedule(in: .seconds(1)) }
      return
    }
    for (name, epoch) in deletions {
      let report = SubscriptionReport(
        name, .deleted(epoch: epoch, failoverEpoch: host.tombstones.failoverEpoch(of: name)))
      start(name, of: topic, host) { [self] in
        guard case .applied = await exchange(report, of: topic).reply else {
          await pauseUnlessCancelled(for: .seconds(1))
          return false
        }
        host.updateTombstones { $0.confirm(name, epoch: epoch, by: region) }
        return true
      }
    }
    let split = resumeAfter.take().flatMap { last in due.firstIndex { Name($0.subscription.name) > last } } ?? 0
    for (subscription, replica) in due[split...] + due[..<split] {
      if let at = replica.reporter.dueAt(for: region), at > .now() {
        host.schedule(in: at - .now())
        continue
      }
      start(subscription.name, of: topic, host) { [self] in
        await report(replica, of: topic, bytes: min(Self.reportBytes, maxBytes / 2))
      }
    }
  }

  /// - Parameter body: returns whether the next report should follow at once.
  private func start(
    _ subscription: String, of topic: Topic, _ host: ReplicatedSubscriptions,
    _ body: @escaping @Sendable () async -> Bool
  ) {
    let (name, begun) = (Name(subscription), NIODeadline.now())
    guard inFlight.count < Self.maximumInFlight, inFlight.insert(name).inserted else { return }
    if inFlight.count == Self.maximumInFlight { resumeAfter = name }
    Task(on: topic.eventLoop) { [self] in
      let isUrgent = await body() || resumeAfter != nil
      inFlight.remove(name)
      host.schedule(in: isUrgent ? .zero : max(.zero, begun + ReplicatedSubscriptions.interval - .now()))
    }
  }

  private func report(_ replica: SubscriptionReplica, of topic: Topic, bytes: Int) async -> Bool {
    let reply: SubscriptionReply
    do {
      let stream: ReplicatorProgress? = topic.runningReplicators[region]?.progress
      let transport = topic.runningReplicators[region] as? any SubscriptionTransport
      var report: SubscriptionReport = try await replica.reporter.report(
        of: replica, for: region, bytes: bytes, replicated: stream?.passed ?? .earliest,
        lost: transport?.lostPositions, unverifiedAfter: transport?.unverifiedAfter)
      if case .progress(var progress) = report.content, let subscription = topic.subscriptions[report.subscription] {
        progress.barrier = topic.transactionAcknowledgements.barrier(of: subscription, stream: stream)
        report.content = .progress(progress)
      }
      let answer: Answer = await exchange(report, of: topic)
      replica.refusingRegions.remove(region)
      if answer.isFromRegion, case .refused = answer.reply { replica.refusingRegions.insert(region) }
      reply = answer.reply
    } catch {
      reply = error is SubscriptionError ? .busy : .refused("failed to prepare the report: \(error)")
    }
    return await replica.reporter.finish(reply, from: region, of: replica)
  }

  /// The reports that are ready in one turn of the loop share a message.
  private func exchange(_ report: SubscriptionReport, of topic: Topic) async -> Answer {
    await withCheckedContinuation { continuation in
      if waiting.isEmpty { topic.eventLoop.execute { self.flush(topic) } }
      waiting.append((report.encoded, continuation))
    }
  }

  private func flush(_ topic: Topic) {
    while !waiting.isEmpty {
      guard case .open(let maxBytes) = topic.subscriptionSync.reportRoute(to: region) else {
        waiting.removeLast().reply.resume(returning: Answer(reply: .resync, isFromRegion: false))
        continue
      }
      var size = 0
      let batch = Array(
        waiting.prefix {
          size += $0.report.count + 4
          return size <= maxBytes
        })
      guard !batch.isEmpty else {
        waiting.removeFirst().reply.resume(
          returning: Answer(reply: .refused("the report exceeds the maxMessageSize of \(region)")))
        continue
      }
      waiting.removeFirst(batch.count)
      topic.subscriptionSync.send(reports: batch.map(\.report), to: region).whenComplete { result in
        for (index, item) in batch.enumerated() { item.reply.resume(returning: Self.answer(index, of: result)) }
      }
    }
  }

  private static func answer(_ index: Int, of result: Result<[[UInt8]], any Error>) -> Answer {
    do {
      let replies = try result.get()
      guard index < replies.count else { return Answer(reply: .refused("the reply is incomplete")) }
      return Answer(reply: try SubscriptionReply(decoding: replies[index]))
    } catch {
      return Answer(reply: .refused("\(error)"), isFromRegion: false)
    }
  }
}
