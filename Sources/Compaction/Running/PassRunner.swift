import Bytes
import EventLoops
import TopicLog

/// Carries out one ``CompactionPass``: reads its input, writes its output and reports checkpoints.
///
/// Runs on the log's loop. Decompressing and hashing happen on a thread of the pool, one step at a time.
final class PassRunner: @unchecked Sendable {
  typealias Checkpoint = (CompactionState.Draft, _ removedMessages: Int64) async throws -> Void

  private static let stepEntries: Int = 10_000
  private static let stepBytes: Int = 2 << 20

  private let turn: PassTurn
  private let base: ViewScanner
  private let checkpointBytes: Int64
  private var pass: CompactionPass
  private var output: SegmentBuilder

  init(_ run: CompactionState.Run, turn: PassTurn, _ configuration: CompactionConfiguration, hasSeveralOrigins: Bool) {
    self.turn = turn
    base = ViewScanner(run.base, in: turn.log.sideLedgers)
    checkpointBytes = configuration.checkpointBytes
    pass = CompactionPass(run, configuration, hasSeveralOrigins: hasSeveralOrigins)
    output = SegmentBuilder(after: run.draft?.view.segments ?? [], in: turn.log.sideLedgers)
  }

  /// The last checkpoint is the finished pass.
  func run(checkpoint: Checkpoint) async throws {
    var next: Position = base.view.hasChunks ? .earliest : base.view.horizon.successor
    while let entries: LogEntries = try await read(from: &next) {
      try await NIOThreadPool.singleton.runIfActive { self.pass.scan(entries) }
    }
    next = .earliest
    while pass.needsBaseComparison, next <= base.view.horizon, let entries: LogEntries = try await read(from: &next) {
      try await NIOThreadPool.singleton.runIfActive { self.pass.compare(base: entries) }
    }
    do {
      try await rewrite(checkpoint: checkpoint)
    } catch {
      // The ledger is deleted later whether or not it could be closed.
      try? await output.seal()
      throw error
    }
  }

  private func rewrite(checkpoint: Checkpoint) async throws {
    var next: Position = pass.draft.rewrittenThrough.successor
    var unsaved: Int64 = 0
    while let entries: LogEntries = try await read(from: &next) {
      try await output.append(try await NIOThreadPool.singleton.runIfActive { try self.pass.rewrite(entries) })
      unsaved += Int64(entries.byteCount)
      // Each checkpoint ends a ledger. The distance grows with the view, so that the list of ledgers stays short.
      if next <= pass.end, unsaved >= max(checkpointBytes, output.segments.reduce(0) { $0 + $1.size } / 8) {
        try await save(through: pass.draft.rewrittenThrough, checkpoint)
        unsaved = 0
      }
    }
    try await save(through: pass.end, checkpoint)
  }

  private func save(through position: Position, _ checkpoint: Checkpoint) async throws {
    try await output.seal()
    var draft: CompactionState.Draft = pass.draft
    draft.view.segments = output.segments
    draft.rewrittenThrough = position
    try await checkpoint(draft, pass.takeRemovedMessages())
  }

  /// The next entries of the base view or of the log; nil at the end of the pass.
  private func read(from next: inout Position) async throws -> LogEntries? {
    try Task.checkCancellation()
    try turn.requireFairShare()
    var entries: LogEntries = []
    if next <= base.view.horizon {
      entries = try await base.read(from: next, maxEntries: Self.stepEntries, maxBytes: Self.stepBytes)
    }
    let from: Position = max(next, base.view.horizon.successor)
    if entries.isEmpty, from <= pass.end {
      entries = try await turn.read(from: from, maxEntries: Self.stepEntries, maxBytes: Self.stepBytes)
    }
    guard let last: LogEntry = entries.last else { return nil }
    next = last.position.successor
    return entries
  }
}
