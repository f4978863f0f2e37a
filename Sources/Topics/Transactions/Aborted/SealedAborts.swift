import PulsarWire

/// The stored segments of a topic's aborted transactions, with an index of their lanes.
struct SealedAborts: Hashable, Sendable {
  private struct Listed: Hashable, Sendable {
    let lane: AbortSegment.Lane
    /// The highest ID of this lane and all before it.
    let reach: TransactionID
  }

  /// Segments are merged up to this size.
  private static let mergedBytes: Int = 256 << 10

  /// By number.
  let segments: [AbortSegment]
  let count: Int
  let rangeCount: Int
  /// By first ID. IDs rise with time, so few lanes overlap.
  private var index: [Listed] = []

  init(_ segments: [AbortSegment] = []) {
    self.segments = segments.sorted { ($0.name.number, $0.name.token) < ($1.name.number, $1.name.token) }
    count = segments.reduce(0) { $0 &+ $1.count }
    rangeCount = segments.reduce(0) { $0 + $1.rangeCount }
    for lane in self.segments.flatMap(\.lanes).sorted(by: { $0.first < $1.first }) {
      index.append(Listed(lane: lane, reach: max(lane.last, index.last?.reach ?? lane.last)))
    }
  }

  /// The number of the newest segment; 0 if there is none.
  var newest: UInt64 { segments.last?.name.number ?? 0 }

  func contains(_ id: TransactionID) -> Bool {
    var place: Int = index.firstIndex(sortedWhere: { $0.lane.first > id }) - 1
    while place >= 0, index[place].reach >= id {
      if index[place].lane.last >= id, index[place].lane.contains(id.number) { return true }
      place -= 1
    }
    return false
  }

  /// The segments that have no message after this ledger. An empty one stays while it is the newest.
  func expired(throughLedger ledger: Int64) -> [AbortSegment] {
    segments.filter { $0.lastLedger <= ledger && ($0.rangeCount > 0 || $0.name != segments.last?.name) }
  }

  /// The last two segments if they are of similar size, so that a range is written only a few times.
  var mergeable: [AbortSegment] {
    let pair: [AbortSegment] = segments.suffix(2)
    guard pair.count == 2, pair[0].bytes <= 2 * pair[1].bytes, pair[0].bytes + pair[1].bytes <= Self.mergedBytes
    else { return [] }
    return pair
  }
}
