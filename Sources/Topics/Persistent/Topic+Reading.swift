import EventLoops
import PulsarWire
import Subscriptions
import TopicLog

/// Reads and searches of the log, from any thread.
extension Topic {
  /// The first entry stored at or after a time; nil if there is none.
  package func position(storedSinceMs ms: Int64) async throws -> Position? {
    try await log.findPosition { EntryTime.storedMs($0.payload) < ms }
  }

  /// The last entry that a region which starts at `timeMs` does not get; nil if it gets all that are stored.
  package func lastPosition(beforeStartTime timeMs: Int64) async throws -> Position? {
    try await log.lastPosition(after: .earliest, storedBeforeMs: timeMs) { EntryTime.storedMs($0.payload) }
  }

  /// The id of the last message that there is to read: with the place in its batch if it is one, entry -1 if there is
  /// none, also when there was one and it is trimmed: a reader would wait for it.
  package func lastMessageID(through limit: Position? = nil) async throws -> MessageIDData {
    let partition = Int32(name.partition ?? -1)
    let none = MessageIDData(ledgerID: -1, entryID: -1, partition: partition)
    var (last, hidesEntries): (Position?, Bool) = try await onLoop { topic in
      let last = min(topic.log.lastVisible, limit ?? .latest)
      return (topic.log.contains(last) ? last : nil, topic.log.hidesEntries)
    }
    if hidesEntries { last = try await VisibleMessages(of: log).lastPosition(through: limit) }
    // Trimmed meanwhile, the answer is empty or begins with a later one.
    guard let last, let entry = try await log.visibleEntries(from: last, maxEntries: 1, maxBytes: .max).first,
      !hidesEntries || !entry.isMarker
    else { return none }
    var id = MessageIDData(
      ledgerID: entry.position.ledgerID, entryID: entry.position.entryID, partition: partition)
    guard let header = try? EntryHeader.parse(entry.payload),
      let metadata = try? MessageMetadataView(header.metadata), let count = metadata.numMessagesInBatch, count > 0
    else { return id }
    id.batchIndex = count - 1
    id.batchSize = count
    return id
  }

  /// The entry at a position; nil if there is none, or if a transaction keeps it from readers.
  package func visibleEntry(at position: Position) async throws -> LogEntry? {
    guard let entry = try await log.visibleEntries(from: position, maxEntries: 1, maxBytes: .max).first,
      entry.position == position
    else { return nil }
    return entry.isMarker ? await perform { $0.log.hidesEntries ? nil : entry } : entry
  }

  /// Reads entries as they are stored, aborted and undecided ones included.
  package func read(from: Position, maxEntries: Int, maxBytes: Int = 5 * 1024 * 1024) async throws -> LogEntries {
    let promise = eventLoop.makePromise(of: LogEntries.self)
    eventLoop.execute {
      self.log.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes) { result in
        promise.completeWith(result.mapError { $0 })
      }
    }
    return try await promise.futureResult.get()
  }
}
