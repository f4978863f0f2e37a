/// Consecutive failover epochs in which every region gives a message the same ID.
package struct MessageIDSeries: Codable, Hashable, Sendable {
  /// How far the level of history with local IDs lies below the current epoch.
  package static let reservedEpochs: Int = 32

  /// Stopping Spark is not enough, because its checkpoint has the old last ID.
  package static let checkpointRepair: String =
    "To keep a Spark checkpoint, stop the query first. Afterwards, delete the file in its offsets/ directory that commits/ lacks, "
    + "publish to each partition, and restart it."

  /// Tells attempts to start a series apart. Regions enrol under it before the first epoch is known.
  package let id: Int64
  /// Counted like ``NamespaceHome/epoch``.
  package let firstEpoch: Int
  /// The active region of the first epoch.
  package let firstRegion: String
  /// Whether messages from before the series are renumbered at each failover. Otherwise ``firstRegion`` published them all.
  package let hasLocalHistory: Bool

  package init(id: Int64, firstEpoch: Int, firstRegion: String, hasLocalHistory: Bool) {
    (self.id, self.firstEpoch, self.firstRegion, self.hasLocalHistory) = (id, firstEpoch, firstRegion, hasLocalHistory)
  }

  /// The epoch in the IDs of messages from before the series, while the namespace is in `epoch`.
  package func historyEpoch(in epoch: Int) -> Int { hasLocalHistory ? epoch - Self.reservedEpochs : firstEpoch }

  /// After this epoch, history with local IDs would overtake the shared ones. Nil without such history.
  package var lastEpoch: Int? { hasLocalHistory ? firstEpoch + Self.reservedEpochs - 1 : nil }

  /// Whether the series can number the messages in that epoch.
  package func covers(_ epoch: Int) -> Bool {
    let cycle: Int = epoch - epoch % NamespaceHome.epochsPerCycle
    return firstEpoch > cycle && firstEpoch <= epoch && historyEpoch(in: firstEpoch) > cycle
      && epoch <= lastEpoch ?? epoch
  }
}
