import Bytes
import EventLoops
import Ledgers
import MetadataStore

/// Where a log gets its ledgers from.
///
/// `LedgerClient` in the product. Tests put ledgers here that fail at will. Only opening and closing go through the
/// protocol; entries go straight to the handles.
protocol LedgerProvider: Sendable {
  func create(_ options: LedgerOptions, on loop: any EventLoop) async throws -> SegmentWriter
  /// Fences, recovers and closes the ledger unless it is closed.
  func recover(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader
  /// Opens a closed ledger.
  func open(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader
  /// Succeeds if the ledger does not exist.
  func delete(_ id: Int64) async throws

  /// Offers `jointly` the write that creates the ledger.
  func create(
    _ options: LedgerOptions, on loop: any EventLoop, jointly: @escaping LedgerChange.Committer
  ) async throws -> SegmentWriter
  /// Offers `jointly` the write that closes the ledger.
  func recover(_ id: Int64, on loop: any EventLoop, jointly: LedgerChange.Committer?) async throws -> SegmentReader
  /// The write with which the ledger's recovery begins, if it needs one.
  func recoveryMark(of id: Int64) async throws -> MetadataTransaction.Write?
}

extension LedgerProvider {

  func create(
    _ options: LedgerOptions, on loop: any EventLoop, jointly: @escaping LedgerChange.Committer
  ) async throws -> SegmentWriter {
    try await create(options, on: loop)
  }

  func recover(_ id: Int64, on loop: any EventLoop, jointly: LedgerChange.Committer?) async throws -> SegmentReader {
    try await recover(id, on: loop)
  }

  func recoveryMark(of id: Int64) async throws -> MetadataTransaction.Write? { nil }
}

/// A ledger that is written. Confined to its loop, but for `close`.
class SegmentWriter: @unchecked Sendable {
  let id: Int64

  init(id: Int64) {
    self.id = id
  }

  func append(
    _ run: EntryRun, completion: @escaping (Result<Int64, LedgerError>) -> Void
  ) { completion(.failure(.closed(id))) }

  func read(
    from: Int64, through: Int64, maxBytes: Int, completion: @escaping (Result<LedgerEntries, LedgerError>) -> Void
  ) { completion(.failure(.closed(id))) }

  func close() async throws -> (lastEntry: Int64, length: Int64) { throw LedgerError.closed(id) }

  /// Offers `jointly` the write that closes the ledger.
  func close(jointly: LedgerChange.Committer?) async throws -> (lastEntry: Int64, length: Int64) { try await close() }

  /// Whether a new ledger could have more bookies than this one had to be content with.
  var isOutgrown: Bool { false }
}

/// A closed ledger that is read. Confined to its loop.
class SegmentReader: @unchecked Sendable {
  let id: Int64
  let lastEntry: Int64
  let length: Int64

  init(id: Int64, lastEntry: Int64, length: Int64) {
    self.id = id
    self.lastEntry = lastEntry
    self.length = length
  }

  func read(
    from: Int64, through: Int64, maxBytes: Int, completion: @escaping (Result<LedgerEntries, LedgerError>) -> Void
  ) { completion(.failure(.closed(id))) }

  func close() {}

  /// Call it on the reader's loop.
  final func read(from: Int64, through: Int64, maxBytes: Int) async throws -> LedgerEntries {
    try await withCheckedThrowingContinuation { continuation in
      read(from: from, through: through, maxBytes: maxBytes) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
  }
}

/// The region's bookies.
struct BookieLedgerProvider: LedgerProvider {
  let client: LedgerClient

  func create(_ options: LedgerOptions, on loop: any EventLoop) async throws -> SegmentWriter {
    Writer(try await client.createLedger(options, on: loop))
  }

  func recover(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader {
    Reader(try await client.openLedger(id, on: loop))
  }

  func create(
    _ options: LedgerOptions, on loop: any EventLoop, jointly: @escaping LedgerChange.Committer
  ) async throws -> SegmentWriter {
    Writer(try await client.createLedger(options, on: loop, jointly: jointly))
  }

  func recover(_ id: Int64, on loop: any EventLoop, jointly: LedgerChange.Committer?) async throws -> SegmentReader {
    Reader(try await client.openLedger(id, on: loop, jointly: jointly))
  }

  func recoveryMark(of id: Int64) async throws -> MetadataTransaction.Write? { try await client.recoveryMark(of: id) }

  func open(_ id: Int64, on loop: any EventLoop) async throws -> SegmentReader {
    Reader(try await client.openLedgerWithoutRecovery(id, on: loop))
  }

  func delete(_ id: Int64) async throws {
    do {
      try await client.deleteLedger(id)
    } catch LedgerError.noSuchLedger {
      return
    }
  }

  private final class Writer: SegmentWriter, @unchecked Sendable {
    private let ledger: WritableLedger

    init(_ ledger: WritableLedger) {
      self.ledger = ledger
      super.init(id: ledger.id)
    }

    override func append(
      _ run: EntryRun, completion: @escaping (Result<Int64, LedgerError>) -> Void
    ) {
      ledger.append(run, completion: completion)
    }

    override func read(
      from: Int64, through: Int64, maxBytes: Int,
      completion: @escaping (Result<LedgerEntries, LedgerError>) -> Void
    ) {
      ledger.read(from: from, through: through, maxBytes: maxBytes, completion: completion)
    }

    override func close() async throws -> (lastEntry: Int64, length: Int64) { try await ledger.close() }

    override func close(jointly: LedgerChange.Committer?) async throws -> (lastEntry: Int64, length: Int64) {
      try await ledger.close(jointly: jointly)
    }

    override var isOutgrown: Bool { ledger.isOutgrown }
  }

  private final class Reader: SegmentReader, @unchecked Sendable {
    private let ledger: ReadableLedger

    init(_ ledger: ReadableLedger) {
      self.ledger = ledger
      super.init(id: ledger.id, lastEntry: ledger.lastEntry, length: ledger.length)
    }

    override func read(
      from: Int64, through: Int64, maxBytes: Int,
      completion: @escaping (Result<LedgerEntries, LedgerError>) -> Void
    ) {
      ledger.read(from: from, through: through, maxBytes: maxBytes, completion: completion)
    }

    override func close() { ledger.close() }
  }
}
