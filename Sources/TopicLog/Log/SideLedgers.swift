import Bytes
import EventLoops
import Ledgers

/// Ledgers that belong to a topic without being part of its log, such as its compacted view. The topic's record lists each
/// one before it is written, so none is leaked, and they are deleted with the topic. `async` members hop to the log's loop.
package struct SideLedgers: Sendable {
  /// A side ledger that is being written. Dropping it leaves the ledger open; ``SideLedgers/open(_:)`` recovers it.
  package struct Writer: Sendable {
    fileprivate let ledger: SegmentWriter
    fileprivate let eventLoop: any EventLoop

    package var id: Int64 { ledger.id }

    /// Appends a run that is not empty, and returns when all of it is stored. One call at a time.
    /// - Parameter firstEntry: the number of entries appended before.
    package func append(_ run: EntryRun, at firstEntry: Int64) async throws {
      let last: Int64 = firstEntry + Int64(run.count) - 1
      try await eventLoop.run {
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
          var waiter: CheckedContinuation<Void, any Error>? = continuation
          ledger.append(run) { result in
            if case .success(let entry) = result, entry < last { return }
            waiter.take()?.resume(with: result.map { _ in }.mapError { $0 as any Error })
          }
        }
      }
    }

    package func close() async throws { _ = try await ledger.close() }
  }

  /// A closed side ledger.
  package struct Reader: Sendable {
    fileprivate let ledger: SegmentReader
    fileprivate let eventLoop: any EventLoop

    package var entries: Int64 { ledger.lastEntry + 1 }
    package var size: Int64 { ledger.length }

    /// Returns at least the first entry.
    package func read(from: Int64, through: Int64, maxBytes: Int) async throws -> LedgerEntries {
      try await eventLoop.run { try await ledger.read(from: from, through: through, maxBytes: maxBytes) }
    }

    package func close() { eventLoop.execute { ledger.close() } }
  }

  fileprivate let log: TopicLog

  /// Call it on the log's loop.
  package var ids: [Int64] { log.record.sideLedgers }

  package func create() async throws -> Writer {
    try await log.eventLoop.run {
      try log.requireOpen()
      let options: LedgerOptions = log.ledgerOptions(log.configuration.ledgerOptions)
      let writer: SegmentWriter = try await log.provider.create(options, on: log.eventLoop)
      do {
        try log.requireOpen()
        log.record.sideLedgers.append(writer.id)
        try await log.record.save()
      } catch {
        log.record.sideLedgers.removeAll { $0 == writer.id }
        log.trimmer.discard(writer.id)
        throw error
      }
      return Writer(ledger: writer, eventLoop: log.eventLoop)
    }
  }

  /// Opens a ledger for reading. One that is still open is fenced and closed first.
  package func open(_ id: Int64) async throws -> Reader {
    Reader(ledger: try await log.provider.recover(id, on: log.eventLoop), eventLoop: log.eventLoop)
  }

  /// Deletes ledgers to which nothing durable refers any more.
  package func release(_ ids: [Int64]) async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      // A broker that has lost the topic fails here, before anything is condemned.
      try await log.record.save()
      for id in ids where log.record.sideLedgers.contains(id) { log.record.condemn(id) }
      log.record.sideLedgers.removeAll { ids.contains($0) }
      try await log.record.save()
      await log.trimmer.deleteCondemned()
    }
  }
}

extension TopicLog {
  package var sideLedgers: SideLedgers { SideLedgers(log: self) }
}
