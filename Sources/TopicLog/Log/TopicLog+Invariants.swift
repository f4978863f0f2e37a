import EventLoops
import Telemetry

extension TopicLog {
  /// Fences the topic unless `condition` holds, and returns `condition`. The caller must not go on if it is false.
  @discardableResult @inline(__always)
  public func require(_ invariant: Invariant, _ condition: Bool, _ detail: @autoclosure () -> String) -> Bool {
    if !condition { fence(violating: invariant, detail()) }
    return condition
  }

  /// Whether a violated invariant has ended the log.
  package var hasViolatedInvariant: Bool {
    if case .invariantViolated = endReason { true } else { false }
  }

  /// Logs and counts a violated invariant, and ends the log at once, so that nothing is acknowledged, saved or trimmed on the
  /// basis of the wrong state. The broker unloads the topic, and the next load rebuilds its state from storage.
  @inline(never) public func fence(violating invariant: Invariant, _ detail: String) {
    eventLoop.assertInEventLoop()
    guard endReason == nil else { return }
    invariant.countViolation()
    logger.error(
      "invariant violated; fencing the topic; this is a bug, please report it",
      metadata: ["topic": name, "invariant": invariant.rawValue, "detail": detail])
    fail(.invariantViolated(topic: name, reason: "\(invariant.rawValue): \(detail)"))
  }
}
