import Catalog
import EventLoops

extension Topic {
  /// The terms of ``lease`` have changed, or it has returned after a lapse. On the topic's loop.
  package func leaseChanged() {
    guard state != .closed else { return }
  }
}
