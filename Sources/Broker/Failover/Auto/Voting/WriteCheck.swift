import EventLoops
import Telemetry
import Topics

/// Finds out whether the region can store messages, so that a region with sick storage hands its namespaces over.
struct WriteCheck: Sendable {
  static let interval: TimeAmount = .seconds(5)

  let loader: TopicLoader
  let loop: any EventLoop

  /// Writes a message with the region's default quorums at each interval, until the task is cancelled.
  func run(_ report: @escaping @Sendable (_ passed: Bool) -> Void) async {
    // The next elector takes the log over, as it would a topic.
    let topic: HealthTopic = HealthTopic(of: "elector", loader: loader, on: loop)
    var hasPassed: Bool = true
    while !Task.isCancelled {
      // A write that hangs counts as failed until it ends.
      let overdue: Scheduled<Void> = loop.scheduleTask(in: Self.interval) { report(false) }
      var failure: (any Error)?
      do { try await topic.check() } catch { failure = error }
      overdue.cancel()
      guard !Task.isCancelled else { break }
      if let failure, hasPassed {
        loader.logger.warning("write check of automatic failover failed", metadata: ["reason": "\(failure)"])
      }
      hasPassed = failure == nil
      report(hasPassed)
      await pauseUnlessCancelled(for: .nanoseconds(Self.interval.nanoseconds))
    }
    // In a task of its own, because this one is cancelled.
    await Task(on: loop) { await topic.close() }.value
  }
}
