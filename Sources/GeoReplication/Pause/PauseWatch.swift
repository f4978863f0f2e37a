import Catalog
import EventLoops

/// Remembers whether one sender is paused. While no pause changes, a check costs one atomic load.
struct PauseWatch {
  private var revision: Int32 = 0
  private(set) var isPaused: Bool = false

  /// Returns whether any pause of the region has changed since the last call.
  @discardableResult
  mutating func refresh(_ topic: @autoclosure () -> TopicName, on link: Link) -> Bool {
    let current: Int32 = Int32(truncatingIfNeeded: link.policies.pauseRevision.load(ordering: .relaxed))
    guard current != revision else { return false }
    revision = current
    isPaused = link.policies.cachedPauses.pause(of: topic(), to: link.remote) != nil
    return true
  }
}
