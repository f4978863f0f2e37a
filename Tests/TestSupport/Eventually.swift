import EventLoops
import Testing

/// Waits until `condition` holds, asking it every few milliseconds, and records an issue when it does not within `limit`.
/// An error thrown by the condition counts as "not yet"; the last one is reported.
/// - Returns: whether the condition held in time.
@discardableResult
public func eventually(
  within limit: Duration = .seconds(30), _ comment: Comment? = nil,
  sourceLocation: SourceLocation = #_sourceLocation, isolation: isolated (any Actor)? = #isolation,
  _ condition: () async throws -> Bool
) async -> Bool {
  let deadline = NIODeadline.now() + TimeAmount(limit)
  var rest = Duration.milliseconds(1)
  var lastError: (any Error)?
  while true {
    do {
      if try await condition() { return true }
      lastError = nil
    } catch {
      lastError = error
    }
    guard .now() < deadline else { break }
    try? await pause(for: rest)
    rest = min(rest * 2, .milliseconds(25))
  }
  let detail = lastError.map { " Last error: \($0)." } ?? ""
  Issue.record(
    "The condition did not hold within \(limit).\(detail) \(comment.map(\.description) ?? "")",
    sourceLocation: sourceLocation)
  return false
}
