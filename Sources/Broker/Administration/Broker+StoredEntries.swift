import Catalog
import EventLoops
import TopicLog
import Topics

extension Broker {
  package var archives: (any LedgerArchives)? { context.loader.archives }

  /// Reads an entry from the bookies or from tiered storage, without loading its topic; nil if it does not exist.
  package func storedEntry(at position: Position, of topic: TopicName) async throws -> LogEntry? {
    try await context.loader.readStored(position, of: topic, on: context.group.any())
  }
}
