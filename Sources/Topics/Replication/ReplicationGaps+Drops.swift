import Statistics
import TopicLog

extension ReplicationGaps {
  /// The last entry that the backlog limit dropped.
  package var lastDropped: Position? { records.filter { $0.byBacklogLimit == true }.map(\.through).max() }

  /// Removes the backlog limit's records of entries that are sent again. Unlike an operator's skip, a drop is not a decision
  /// that the region must not get them.
  package mutating func forgetDrops(after position: Position = .earliest) {
    let kept: [ReplicationGap] = records.filter { $0.byBacklogLimit != true || $0.from < position }
    guard kept.count < records.count else { return }
    self = ReplicationGaps()
    for gap in kept { add(gap) }
  }
}
