/// Numbers the entries that a log had at one moment, from 0. Later appends and trims do not change it.
package struct EntryIndex: Sendable {
  private let chain: LedgerChain

  /// Call it on the log's loop.
  package init(of log: TopicLog) { chain = log.chain }

  package var count: Int64 { chain.totalEntries }

  /// The position of an entry; for `count`, the position after the last one.
  package func position(at index: Int64) -> Position {
    chain.position(atIndex: index) ?? chain.next(after: chain.lastConfirmed)
  }

  /// The first entry at or after a position; `count` if there is none.
  package func index(atOrAfter position: Position) -> Int64 {
    guard let first = chain.first(atOrAfter: position) else { return count }
    return count - chain.entryCount(from: first, through: chain.lastConfirmed)
  }
}
