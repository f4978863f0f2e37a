/// Everything that a cursor has acknowledged, in the log and in the compacted view, in ascending order.
package struct AcknowledgementList: Sendable {
  package let markDelete: Position
  package private(set) var ranges: [ClosedRange<Position>] = []
  /// The unacknowledged messages of each partly acknowledged batch, as set bits.
  package private(set) var batches: [(position: Position, remaining: [Int64])] = []

  init(_ state: CursorState) {
    markDelete = state.markDelete
    for range in state.inView.ranges {
      let last = Position(ledgerID: range.upperBound.ledgerID, entryID: range.upperBound.entryID &- 1)
      if range.lowerBound <= last { ranges.append(range.lowerBound...last) }
    }
    for range in state.acknowledged.ranges(limit: .max) {
      let first = Position(ledgerID: range.ledgerID, entryID: range.first)
      ranges.append(first...Position(ledgerID: range.ledgerID, entryID: range.last))
    }
    for partial in [state.inView.partial, state.partial] {
      for entry in partial.entries(limit: .max, maxWords: .max) {
        batches.append((entry.position, entry.words.map { Int64(bitPattern: $0) }))
      }
    }
  }
}
