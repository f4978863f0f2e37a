import Compaction
import Access
import EventLoops
import TopicLog

/// Maps the local positions of one topic to origin positions: a bounded cache of what the entries' stamps say.
///
/// All replicated subscriptions of the topic share it. Confined to the log's loop; `async` members must run in a task on that loop.
///
/// When a stream opens, the sender reads every block that has individual acknowledgements and is not in the index.
package final class OriginIndex: @unchecked Sendable {
  /// What the log holds of other regions, and whether a refill may still return entries that this region published.
  package typealias Holdings = (watermarks: OriginVector, foreignMessages: Int64, awaitsRestored: Bool)

  private static let maximumWeight: Int = 16_384
  private static let maximumBlocks: Int = 8_192

  let log: TopicLog
  let local: OriginKey
  /// A span of local entries ends with each lower ledger, because a restore may have lost the entries that followed.
  let branchLedger: () -> Int64
  private let holdings: () -> Holdings
  private let contents: () -> (history: TopicHistory, localMessages: UInt64)?
  private var blocks: [Position: (block: OriginBlock, lastUse: UInt64)] = [:]
  private var weight: Int = 0
  private var uses: UInt64 = 0
  private var followed: Position
  private var isFollowing: Bool = false

  package init(
    log: TopicLog, local: OriginKey, holdings: @escaping () -> Holdings,
    contents: @escaping () -> (history: TopicHistory, localMessages: UInt64)? = { nil },
    branchLedger: @escaping () -> Int64 = { 0 }
  ) {
    self.contents = contents
    self.branchLedger = branchLedger
    (self.log, self.local, self.holdings, followed) = (log, local, holdings, log.lastConfirmed)
  }

  var history: TopicHistory { contents()?.history ?? TopicHistory(log, nil) }
  /// Whether the topic has ever stored an entry of this region.
  var hasLocalEntries: Bool { contents()?.localMessages != 0 || restoredThrough != nil }

  /// The end of the log, with the local region among the watermarks.
  var head: (position: Position, watermarks: OriginVector, foreignMessages: Int64) {
    var now = holdings()
    if !now.awaitsRestored { now.watermarks[local] = log.lastConfirmed }
    return (log.lastConfirmed, now.watermarks, now.foreignMessages)
  }

  /// The last entry of this region that a refill has returned. Such entries keep their old positions, which are lower than every
  /// position of this log, and they precede its local entries.
  var restoredThrough: Position? { holdings().watermarks[local] }

  /// Indexes new entries while they are in the tail cache, which saves reading them from bookies later.
  package func followTail() {
    guard !isFollowing, let next = entry(after: followed) else { return }
    isFollowing = true
    extend(OriginBlock.start(of: next)) { [self] result in
      isFollowing = false
      // What cannot be read now is read when it is needed.
      guard case .success(let last?) = result else { return followed = log.lastConfirmed }
      followed = max(followed, last)
      followTail()
    }
  }

  /// No subscription needs the blocks before the one that contains `position`.
  package func forget(before position: Position) {
    followed = max(followed, min(position, log.lastConfirmed))
    let start = OriginBlock.start(of: position)
    for key in blocks.keys.filter({ $0 < start }) { remove(key) }
  }

  /// The first entry that exists after `position`.
  func entry(after position: Position) -> Position? {
    position < log.lastConfirmed ? log.firstPosition(atOrAfter: log.position(after: position)) : nil
  }

  /// The block of the first entry after `position`, known at least up to that entry; nil at the end of the log.
  /// - Parameter needsRuns: asked about a block whose runs were evicted.
  func block(after position: Position, needsRuns: (OriginBlock) -> Bool = { _ in true }) async throws -> OriginBlock? {
    log.eventLoop.assertInEventLoop()
    uses += 1
    // A long search of cached blocks must leave the loop to others.
    if uses.isMultiple(of: 32) { await log.eventLoop.perform {} }
    while let next = entry(after: position) {
      let start = OriginBlock.start(of: next)
      if let known = blocks[start]?.block, known.last >= next, !known.runs.isEmpty || !needsRuns(known) {
        if !known.runs.isEmpty { blocks[start]?.lastUse = uses }
        return known
      }
      let _: Position? = try await withCheckedThrowingContinuation { continuation in
        extend(start) { continuation.resume(with: $0) }
      }
    }
    return nil
  }

  /// Reads more of a block. The result is its last known entry; nil if the block was trimmed or evicted meanwhile.
  private func extend(_ start: Position, completion: @escaping (Result<Position?, TopicLogError>) -> Void) {
    let known = blocks[start]?.block
    let from = known?.runs.last?.last.advanced(by: 1) ?? start
    let count = Int(start.entryID + OriginBlock.size - from.entryID)
    log.read(from: from, maxEntries: max(1, count), maxBytes: 1 << 20, readAhead: false) { [self] result in
      completion(result.map { store($0, in: start) })
    }
  }

  private func store(_ entries: LogEntries, in start: Position) -> Position? {
    var block = remove(start) ?? OriginBlock(start: start)
    if block.runs.isEmpty { block = OriginBlock(start: start) }
    block.append(entries, local: local)
    guard !block.runs.isEmpty else { return nil }
    if weight > Self.maximumWeight || blocks.count >= Self.maximumBlocks { evict() }
    uses += 1
    blocks[start] = (block, uses)
    weight += block.weight
    return block.last
  }

  @discardableResult
  private func remove(_ start: Position) -> OriginBlock? {
    let block = blocks.removeValue(forKey: start)?.block
    weight -= block?.weight ?? 0
    return block
  }

  private func evict() {
    let isCrowded = blocks.count >= Self.maximumBlocks
    for (start, cached) in blocks.sorted(by: { ($0.value.lastUse, $0.key) < ($1.value.lastUse, $1.key) }) {
      if isCrowded, blocks.count > Self.maximumBlocks * 3 / 4 {
        remove(start)
      } else if weight > Self.maximumWeight / 2 {
        weight -= cached.block.weight
        blocks[start]?.block.dropRuns()
      }
    }
  }
}
