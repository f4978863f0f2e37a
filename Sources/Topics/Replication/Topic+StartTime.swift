import Subscriptions
import TopicLog

extension Topic {
  /// The last entry that a region which starts at `timeMs` does not get; nil if it gets all that are stored.
  package func lastPosition(beforeStartTime timeMs: Int64) async throws -> Position? {
    try await log.lastPosition(after: .earliest, storedBeforeMs: timeMs) { EntryTime.storedMs($0.payload) }
  }
}
