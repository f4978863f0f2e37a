import Election
import EventLoops
import MetadataStore
import Telemetry
import Topics

/// Finds out whether a voter can store a vote and, unless it is a witness, a message.
struct WriteCheck: Sendable {
  private static let interval: Duration = .seconds(2)
  /// A write that hangs for this long counts as failed until it ends.
  private static let limit: Milliseconds = 5000
  static let key: String = "/region/health"

  let loader: TopicLoader
  let loop: any EventLoop

  /// Writes at each interval, until the task is cancelled. The message has the region's default quorums.
  func run(_ report: @escaping @Sendable (_ passed: Bool, _ took: Milliseconds) -> Void) async {
    // The next elector takes the log over, as it would a topic.
    let topic: HealthTopic? =
      loader.configuration.isWitness ? nil : HealthTopic(of: "elector", loader: loader, on: loop)
    var hasPassed: Bool = true
    while !Task.isCancelled {
      let overdue: Scheduled<Void> = loop.scheduleTask(in: .milliseconds(Self.limit)) { report(false, Self.limit) }
      let begun: NIODeadline = .now()
      var failure: (any Error)?
      do {
        try await loader.metadata.put(Self.key, Array("\(WallClock.nowMs())".utf8))
        try await topic?.check()
      } catch { failure = error }
      overdue.cancel()
      guard !Task.isCancelled else { break }
      report(failure == nil, (NIODeadline.now() - begun).nanoseconds / 1_000_000)
      if let failure, hasPassed {
        loader.logger.warning("write check of automatic failover failed", metadata: ["reason": "\(failure)"])
      }
      hasPassed = failure == nil
      await pauseUnlessCancelled(for: Self.interval)
    }
    // In a task of its own, because this one is cancelled.
    await Task(on: loop) { await topic?.close() }.value
  }
}
