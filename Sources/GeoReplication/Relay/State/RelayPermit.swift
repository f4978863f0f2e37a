import TopicLog

/// On whose authority a region forwards one origin's entries to one destination.
struct RelayPermit: Sendable, Equatable {
  /// Which barriers an operator's order allows the destination to pass.
  enum Passage: Sendable, Equatable {
    case none
    /// The origin is alive, so only what this relay no longer holds is given up.
    case holes
    case all
  }

  /// Entries that were sent under this epoch or an earlier one are covered.
  var epoch: Int64 = .max
  /// Entries without an epoch are covered up to here.
  var head: Position = .latest
  /// Of the grant; it follows the origin's clock.
  var version: Int64 = 0
  /// Nil if an order replaces the origin's word.
  var terms: RelayGrant.Terms?
  /// The order that names the destination; 0 for none.
  var orderID: Int64 = 0
  /// Whether that order is a refill, which restores what the destination has lost or deleted.
  var restores: Bool = false
  var passage: Passage = .none
  /// The other sources of the order.
  var otherSources: [String] = []
  /// Whether the origin cannot send to the destination itself.
  var isOnlyPath: Bool = false
  /// Whether a policy of this region excludes the destination.
  var isDenied: Bool = false
  /// The region that has paused replication to the destination: this one, or the origin.
  var pausedBy: String?

  /// See ``TransactionRule/historyThrough``. A refill without the origin has nothing but history to send.
  var history: Position { terms?.history ?? (restores ? .latest : .earliest) }

  func covers(_ position: Position, sentUnder entryEpoch: Int64) -> Bool {
    entryEpoch == 0 ? position <= head : entryEpoch <= epoch
  }
}
