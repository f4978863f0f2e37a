import PulsarWire

/// The intents of other regions for one subscription, from their arrival until they are applied.
///
/// What an undecided intent names is taken out of reports. A report therefore never waits for a decision, which a region that is
/// frozen by a failover could not make.
package struct ReplicatedIntents: Sendable {
  /// Acknowledgements, and the region that has made or reported them.
  package struct Batch: Hashable, Sendable {
    package var region: String
    package var progress: SubscriptionReport.Progress
  }

  private struct Undecided {
    var named: MessageSet = MessageSet()
    /// They may have been acknowledged in another way. They keep their barrier, and are judged again as reports.
    var withheld: [Batch] = []
  }

  private var undecided: [TransactionID: Undecided] = [:]
  private var ready: [Batch] = []
  private var isApplying: Bool = false

  package init() {}

  /// Whether the cursor has everything that other regions' transactions will acknowledge.
  package var isSettled: Bool { undecided.isEmpty && ready.isEmpty && !isApplying }

  package mutating func store(_ progress: SubscriptionReport.Progress, of id: TransactionID) {
    undecided[id, default: Undecided()].named.formUnion(progress.acknowledged)
  }

  package mutating func commit(_ progress: SubscriptionReport.Progress, of id: TransactionID, from region: String) {
    let withheld: [Batch] = undecided.removeValue(forKey: id)?.withheld ?? []
    Self.add(progress, from: region, to: &ready)
    // They may be of a later generation, in which the intent does not count.
    for batch in withheld { Self.add(batch.progress, from: batch.region, to: &ready) }
  }

  /// Also for a void transaction, whose ``MissedIntents`` must be recorded first.
  package mutating func abort(_ id: TransactionID) {
    for batch in undecided.removeValue(forKey: id)?.withheld ?? [] {
      let rest: SubscriptionReport.Progress = filter(batch.progress, from: batch.region)
      if !rest.acknowledged.isEmpty { Self.add(rest, from: batch.region, to: &ready) }
    }
  }

  /// A report without the messages that undecided intents name.
  package mutating func filter(_ progress: SubscriptionReport.Progress, from region: String)
    -> SubscriptionReport.Progress
  {
    var rest: SubscriptionReport.Progress = progress
    for id in undecided.keys.sorted() {
      var part: SubscriptionReport.Progress = progress
      part.acknowledged = rest.acknowledged.remove(undecided[id]?.named ?? MessageSet())
      if !part.acknowledged.isEmpty { Self.add(part, from: region, to: &undecided[id, default: Undecided()].withheld) }
    }
    return rest
  }

  /// What is to be applied, in order. ``finishApplying()`` must follow.
  package mutating func beginApplying() -> [Batch] {
    defer { ready = [] }
    isApplying = !ready.isEmpty
    return ready
  }

  package mutating func finishApplying() { isApplying = false }

  /// Transactions of one generation share a batch, and with it one search of the log.
  private static func add(_ progress: SubscriptionReport.Progress, from region: String, to batches: inout [Batch]) {
    let index: Int? = batches.lastIndex {
      $0.region == region && $0.progress.generation == progress.generation && $0.progress.start == progress.start
        && ($0.progress.barrier == nil) == (progress.barrier == nil)
    }
    if let index { return batches[index].progress.acknowledged.formUnion(progress.acknowledged) }
    var batch: Batch = Batch(region: region, progress: progress)
    // Nobody could repeat the other acknowledgements, so the copy must not ask for that.
    (batch.progress.isResync, batch.progress.wantsSave) = (true, false)
    batches.append(batch)
  }
}
