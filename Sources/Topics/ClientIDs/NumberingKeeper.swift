import Catalog
import EventLoops
import Telemetry
import TopicLog

/// Keeps a topic's ``RunIndex`` in step with its log while a series needs it, and derives the ``MessageNumbering``.
/// Confined to the topic's loop; `async` members must run in a task on it.
final class NumberingKeeper: @unchecked Sendable {
  private var index: RunIndex
  private var scan: Task<Bool, any Error>?
  /// The epoch since which the messages need too many rows. The caller of that scan may have stopped waiting.
  private var refusedEpoch: Int?
  private var derived: (epoch: Int, sinceMs: Int64, numbering: Task<MessageNumbering, any Error>)?

  init(_ index: RunIndex) { self.index = index }

  // MARK: Lifetime

  /// Starts or drops the index, when the topic is loaded and with each new epoch.
  static func follow(_ home: NamespaceHome, in topic: Topic) {
    guard let series: MessageIDSeries = home.series else {
      // An index that was prepared in this epoch waits for the next one.
      guard let keeper = topic.numberingKeeper, keeper.index.usedInEpoch < home.epoch else { return }
      topic.numberingKeeper = nil
      return topic.snapshots.markChanged()
    }
    if let index = topic.numberingKeeper?.index, index.isAbandoned, index.usedInEpoch >= series.firstEpoch {
      return reportTooManyRows(in: topic)
    }
    let keeper: NumberingKeeper = started(in: topic, epoch: home.epoch)
    guard !keeper.index.covers(series.firstIndexedEpoch) else { return }
    // A standby does this now, so that no client waits for it after a failover.
    Task(on: topic.eventLoop) {
      await topic.logger.attempt("index the message IDs", level: .info) {
        if try await !keeper.extend(to: series.firstIndexedEpoch, in: topic) { keeper.abandon(in: topic) }
      }
    }
  }

  /// The topic's keeper. It is a new one if there was none, or if its index was abandoned.
  static func started(in topic: Topic, epoch: Int) -> NumberingKeeper {
    let keeper: NumberingKeeper =
      topic.numberingKeeper.flatMap { $0.index.isAbandoned ? nil : $0 }
      ?? NumberingKeeper(RunIndex(after: topic.writer.position, logEpoch: topic.writer.logEpoch))
    if keeper.index.usedInEpoch != epoch { (keeper.index.usedInEpoch, keeper.refusedEpoch) = (epoch, nil) }
    topic.numberingKeeper = keeper
    return keeper
  }

  /// Reads what the index lacks of the messages since `epoch`. Returns false if they need too many rows.
  func extend(to epoch: Int, in topic: Topic) async throws -> Bool {
    // Whoever began the other scan gets its error.
    while let scan, !index.covers(epoch) { _ = await scan.result }
    guard !index.covers(epoch), !index.isAbandoned, refusedEpoch != epoch else { return index.covers(epoch) }
    let task: Task<Bool, any Error> = Task(on: topic.eventLoop) { [self] in
      defer { scan = nil }
      let earlier: RunIndex = try await RunScan(topic: topic).index(
        since: epoch, through: index.after, limit: RunIndex.maximumRows)
      guard earlier.rows.count + index.rows.count <= RunIndex.maximumRows else {
        refusedEpoch = epoch
        return false
      }
      index.prepend(earlier, since: epoch)
      topic.snapshots.markChanged()
      topic.logger.debug("indexed the message IDs", metadata: ["since": "\(epoch)", "rows": "\(index.rows.count)"])
      return index.covers(epoch)
    }
    scan = task
    return try await task.value
  }

  private func abandon(in topic: Topic) {
    index.abandon()
    topic.snapshots.markChanged()
    Self.reportTooManyRows(in: topic)
  }

  private static func reportTooManyRows(in topic: Topic) {
    topic.logger.warning("the index of shared message IDs is full", metadata: ["limit": "\(RunIndex.maximumRows)"])
    topic.marks.note(.indexFull)
  }

  // MARK: Appends and snapshots

  /// Messages that were published in this region are stored.
  func stored(local count: Int, at first: Position, epoch: Int) {
    index.add(RunIndex.Row(first: first, origin: first, epoch: epoch, count: Int64(count)))
  }

  /// Entries of another region's stream are stored.
  func stored(
    replicated part: ArraySlice<PendingPublish>, of run: PublishRun, _ transactional: TransactionalSends.Entries,
    at first: Position
  ) {
    var frame: (stamp: Int32, epoch: Int) = (-1, 0)
    for (offset, pending) in part.enumerated() where transactional[pending.indexInRun]?.isRecord != true {
      let step: OriginStep = run.step(at: Int(pending.indexInRun))
      if step.stamp != frame.stamp {
        frame = (step.stamp, Int(run.origin(of: run.sends[Int(pending.indexInRun)])?.publishEpoch ?? 0))
      }
      let origin: Position = Position(ledgerID: step.position.ledgerID, entryID: step.position.entryID)
      index.add(RunIndex.Row(first: first.moved(by: Int64(offset)), origin: origin, epoch: frame.epoch))
    }
  }

  /// The index to save, without the rows of entries that are gone.
  func snapshot(of topic: Topic) -> RunIndex? {
    if !topic.compactor.hasCursor, let end: Position = topic.log.deletedThrough { index.trim(through: end) }
    guard index.rows.count > RunIndex.maximumRows else { return index }
    if topic.compactor.hasCursor, let home: NamespaceHome = topic.fence?.home {
      // A new index has no rows for the messages that compaction has removed.
      topic.numberingKeeper = nil
      Self.follow(home, in: topic)
    } else {
      abandon(in: topic)
    }
    return topic.numberingKeeper?.index
  }

  // MARK: The numbering

  /// The topic must have entered the epoch of `home`, with `inherited` as its last entry.
  func numbering(under home: NamespaceHome, _ series: MessageIDSeries, inherited: Position, in topic: Topic)
    async throws -> MessageNumbering
  {
    if let derived, (derived.epoch, derived.sinceMs) == (home.epoch, home.sinceMs) {
      return try await derived.numbering.value
    }
    let task: Task<MessageNumbering, any Error> = Task(on: topic.eventLoop) { [self] in
      do { return try await derive(home, series, inherited: inherited, in: topic) } catch {
        derived = nil
        throw BrokerError.notReady("Failed to index the message IDs of topic \(topic.name): \(error)")
      }
    }
    derived = (home.epoch, home.sinceMs, task)
    return try await task.value
  }

  private func derive(_ home: NamespaceHome, _ series: MessageIDSeries, inherited: Position, in topic: Topic)
    async throws -> MessageNumbering
  {
    _ = try await extend(to: series.firstIndexedEpoch, in: topic)
    var complete: RunIndex = index
    if !complete.covers(series.firstIndexedEpoch) {
      // The rows are too many to save, but this epoch's IDs are promised.
      complete = try await RunScan(topic: topic).index(since: series.firstIndexedEpoch, through: inherited)
    }
    topic.logger.debug(
      "numbering the messages of a series",
      metadata: ["epoch": "\(home.epoch)", "inherited": "\(inherited)", "last": "\(Array(complete.rows.suffix(8)))"])
    if let shared = MessageNumbering(complete, through: inherited, epoch: home.epoch, series: series) { return shared }
    topic.logger.error("several regions have published in one failover epoch; the topic shows local message IDs")
    try await topic.marks.save(.foreignMessage)
    return MessageNumbering(ClientMessageIDs(epoch: Int64(home.idEpoch)))
  }
}

extension MessageIDSeries {
  fileprivate var firstIndexedEpoch: Int { hasLocalHistory ? firstEpoch : 0 }
}
