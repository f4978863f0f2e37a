import Catalog
import EventLoops
import Statistics
import Telemetry
import TopicLog
import Topics

/// Sends the canary of one link, one message at a time. Thread-safe.
///
/// The topic is deleted after every failure, so that no backlog builds up, and about once per hour.
final class CanarySender: Sendable {
  private static let interval: Duration = .seconds(5)
  private static let messagesPerTopic: Int = 720

  private struct Generation {
    let topic: Topic
    let remoteIncarnation: UInt64?
    var messages: Int = 0
  }

  private let link: Link
  private let host: any CanaryHost
  private let isWanted: @Sendable () -> Bool
  private let state: NIOLockedValueBox<CanaryState> = NIOLockedValueBox(CanaryState())

  init(on link: Link, host: any CanaryHost, while isWanted: @escaping @Sendable () -> Bool) {
    (self.link, self.host, self.isWanted) = (link, host, isWanted)
  }

  var status: CanaryStatus { state.withLockedValue { $0.status(now: .now()) } }

  /// Returns when the canary is no longer wanted, or the task is cancelled.
  func run() async {
    var generation: Generation?
    while !Task.isCancelled, isWanted() {
      let (hadFailed, deadline) = state.withLockedValue { ($0.hasFailed, $0.begin(now: .now())) }
      do {
        try await attempt(&generation, until: deadline)
        if hadFailed { link.logger.info("canary recovered") }
      } catch is CancellationError {
        break
      } catch {
        let problem: String =
          error is LinkError ? "\(error)" : "failed to store the message in \(link.region): \(error)"
        state.withLockedValue { $0.failed(problem, now: .now()) }
        if !hadFailed { link.logger.warning("canary failed", metadata: ["reason": problem]) }
        if let topic = generation.take()?.topic { await host.discard(topic) }
      }
      await pauseUnlessCancelled(for: Self.interval)
    }
    state.withLockedValue { $0 = CanaryState() }
    if let generation { await host.discard(generation.topic) }
  }

  private func attempt(_ generation: inout Generation?, until deadline: NIODeadline) async throws {
    try await wait(until: deadline) { _ in linkProblem }
    if generation?.remoteIncarnation != link.remoteIncarnation || generation?.messages == Self.messagesPerTopic {
      generation = nil
    }
    let topic: Topic
    if let generation {
      topic = generation.topic
    } else {
      noteStoring()
      let number: UInt64 = UInt64(clamping: WallClock.nowMs())
      topic = try await host.open(CanaryName(from: link.region, to: link.remote, generation: number))
      generation = Generation(topic: topic, remoteIncarnation: link.remoteIncarnation)
      // Not timed, because it includes opening the stream and creating the ledgers.
      try await deliver(through: topic, until: deadline)
    }
    generation?.messages += 1
    let sentAt: NIODeadline = .now()
    try await deliver(through: topic, until: deadline)
    state.withLockedValue { $0.delivered(sentAt: sentAt, now: .now()) }
  }

  private func deliver(through topic: Topic, until deadline: NIODeadline) async throws {
    noteStoring()
    try await host.publish(to: topic)
    guard .now() < deadline else { throw LinkError(timeout(in: link.region)) }
    try await wait(until: deadline) { check in
      await topic.eventLoop.perform { self.obstacle(in: topic, recheck: check) }
    }
  }

  /// Nil once the destination has stored all of the topic. Call it on the topic's loop.
  private func obstacle(in topic: Topic, recheck: AsyncStream<Void>.Continuation) -> String? {
    guard let replicator = topic.runningReplicators[link.remote] as? Replicator else {
      return "the canary's topic in \(link.region) was closed"
    }
    if let stored = replicator.state.lastStored, stored >= topic.log.lastConfirmed { return nil }
    replicator.onConfirmation = { recheck.yield() }
    // The link does not tick it, because it is not registered.
    replicator.tick(now: .now(), nowMs: WallClock.nowMs())
    let reason: String = replicator.figures.lastFailure
    return linkProblem ?? timeout(in: link.remote) + (reason.isEmpty ? "" : " (\(reason.prefix(300)))")
  }

  /// Checks once per second and whenever the continuation yields, until there is no obstacle.
  private func wait(until deadline: NIODeadline, obstacle: (AsyncStream<Void>.Continuation) async -> String?)
    async throws
  {
    let (checks, check) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let timer: RepeatedTask = link.eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in
      check.yield()
    }
    defer { timer.cancel() }
    check.yield()
    for await _ in checks {
      guard isWanted() else { break }
      guard let problem = await obstacle(check) else { return }
      guard .now() < deadline else { throw LinkError(problem) }
      state.withLockedValue { $0.waiting(problem) }
    }
    throw CancellationError()
  }

  private var linkProblem: String? { link.status.isUp ? nil : "the link is down" }

  private func noteStoring() { state.withLockedValue { $0.waiting(timeout(in: link.region)) } }

  private func timeout(in region: String) -> String {
    "\(region) did not store the message within \(CanaryState.timeoutSeconds)s"
  }
}
