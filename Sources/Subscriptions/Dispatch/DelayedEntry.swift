import TopicLog

/// An entry that waits for its delivery time.
struct DelayedEntry: Comparable, Sendable {
  /// The order in which delayed entries are released: by delivery time, then by position.
  struct Turn: Comparable, Sendable {
    /// After the turn of every entry.
    static let never: Turn = Turn(deliverAtMs: .max, position: .latest)

    var deliverAtMs: Int64
    var position: Position

    static func < (a: Turn, b: Turn) -> Bool {
      a.deliverAtMs != b.deliverAtMs ? a.deliverAtMs < b.deliverAtMs : a.position < b.position
    }
  }

  let turn: Turn
  let keyHash: UInt16

  init(_ entry: EntryDescription) {
    turn = Turn(deliverAtMs: entry.deliverAtMs, position: entry.position)
    keyHash = entry.keyHash
  }

  var position: Position { turn.position }

  static func < (a: DelayedEntry, b: DelayedEntry) -> Bool { a.turn < b.turn }
}
