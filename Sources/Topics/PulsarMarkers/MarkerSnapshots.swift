import TopicLog

/// Translates local positions to those of one Pulsar cluster. Dropping a snapshot causes repeats, never loss.
struct MarkerSnapshots: Sendable {
  struct Snapshot: Hashable, Sendable {
    /// A position in the cluster's log.
    var remote: Position
    /// The cluster's messages up to `remote` are all at or before this local position.
    var local: Position
    /// The cluster's copy is current up to this local position once it is at `remote`.
    var covered: Position
  }

  static let capacity: Int = 128

  private var kept: [(number: Int, snapshot: Snapshot)] = []

  var count: Int { kept.count }

  mutating func add(_ snapshot: Snapshot) {
    let newest = (kept.last?.number ?? 0) + 1
    kept.append((newest, snapshot))
    guard kept.count > Self.capacity else { return }
    // Gaps grow with age, so that a consumer's repeats stay in proportion to its lag.
    func loss(_ index: Int) -> Double {
      Double(kept[index + 1].number - kept[index - 1].number) / Double(newest - kept[index].number)
    }
    if let index = (1..<kept.count - 1).min(by: { loss($0) < loss($1) }) { kept.remove(at: index) }
  }

  /// The newest snapshot whose messages are all acknowledged.
  func newest(through acknowledged: Position) -> Snapshot? {
    kept.last { $0.snapshot.local <= acknowledged }?.snapshot
  }
}
