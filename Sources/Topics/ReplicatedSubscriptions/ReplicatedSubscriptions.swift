import Access
import Bytes
import Catalog
import EventLoops
import Subscriptions
import TopicLog

/// The replicated subscriptions of one topic: their shared index, their tombstones, and the timer that drives their work.
///
/// A topic creates it on first use. No timer runs while nothing changes. Confined to the topic's loop.
final class ReplicatedSubscriptions: @unchecked Sendable {
  /// How long changes are collected before they are reported.
  static let interval: TimeAmount = .milliseconds(250)

  let index: OriginIndex
  let inbox: ReportInbox = ReportInbox()
  /// See ``RelayedReports/loadID``.
  let loadID: Int64 = Chance.number(in: 1...(1 << 53) - 1)
  /// The last load ID of each region; 0 if it was reached directly since.
  private var remoteLoadIDs: [String: Int64] = [:]
  private(set) var tombstones: SubscriptionTombstones = SubscriptionTombstones()
  private weak var topic: Topic?
  private var senders: [String: ReportSender] = [:]
  private var timer: (task: Scheduled<Void>, at: NIODeadline)?
  /// The subscriptions that have changed, and those whose changes are being translated.
  private var changed: Set<Name> = []
  private var maintained: Set<Name> = []
  private var hasReplicas: Bool = false
  private var hasNewEntries: Bool = false

  init(_ topic: Topic) {
    self.topic = topic
    index = OriginIndex(log: topic.log, local: OriginKey(region: topic.localCluster, incarnation: topic.incarnation)) {
      [weak topic] in
      guard let writer = topic?.writer else { return ([:], 0, false) }
      return (
        writer.origins.persisted.mapValues { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) },
        Int64(bitPattern: writer.counters.nextIndex &- writer.counters.localMessages),
        writer.counters.localMessages == 0 && topic?.inboundRefill != nil
      )
    } contents: { [weak topic] in
      topic.map { ($0.history, $0.localCounters.messages) }
    } branchLedger: { [weak topic] in
      // A direct report follows a comparison, and leaves out exactly the lost positions.
      guard let topic, topic.sharedPolicies.value.plan.relay != nil else { return 0 }
      return topic.startLedger
    }
    do {
      if let saved = topic.progressCursor.replication {
        tombstones = try SubscriptionTombstones(decoding: saved.record)
      }
    } catch {
      topic.logger.error("failed to read the records of deleted subscriptions", metadata: ["reason": "\(error)"])
    }
  }

  /// In the order of their names.
  var replicas: [(subscription: Subscription, replica: SubscriptionReplica)] {
    guard let topic else { return [] }
    return topic.subscriptions.values.filter { !$0.isClosed }.sorted { Name($0.name) < Name($1.name) }
      .compactMap { subscription in subscription.replica.map { (subscription, $0) } }
  }

  /// Begins to translate a subscription's acknowledgements. That continues while its replication is turned off, so that nothing is
  /// missing when it is turned on again.
  func track(_ subscription: Subscription) {
    guard let topic, subscription.replica == nil else { return }
    let name = subscription.name
    let generation = SubscriptionGeneration(in: topic.localCluster, startedAtMs: 0, after: tombstones[name])
    let replica = SubscriptionReplica(subscription, index: index, generation: generation) { [weak self] in
      self?.changed.insert(Name(name))
      self?.schedule()
    }
    replica.failoverEpoch = { [weak topic] in topic?.subscriptionSync.failoverEpoch ?? 0 }
    replica.mayHideCommit = { [weak topic] in topic?.progressCursor.properties[.hiddenAtMs] != nil }
    subscription.replica = replica
    revokeDeletion(of: subscription)
    hasReplicas = true
    changed.insert(Name(name))
    schedule(in: .zero)
  }

  func entriesAppended() {
    guard hasReplicas else { return }
    index.followTail()
    guard !hasNewEntries else { return }
    hasNewEntries = true
    schedule()
  }

  /// The region's broker may have restarted, and lost acknowledgements that it had not saved.
  func streamOpened(to region: String) { resync(region) }

  /// A report or a reply has arrived through relays.
  func heard(loadID: Int64, from region: String) {
    let last: Int64? = remoteLoadIDs.updateValue(loadID, forKey: region)
    guard last != loadID else { return }
    // The region has the topic loaded now. A save that waited for this topic's unloading could load it there again, and
    // the two regions would take turns forever.
    for (_, replica) in replicas { replica.reporter.requestSave(in: region) }
    if last == nil { schedule(in: .zero) } else { resync(region) }
  }

  /// Replies on a stream have no load ID, so the next one that arrives counts as new.
  func sendsDirectly(to region: String) { remoteLoadIDs[region] = 0 }

  private func resync(_ region: String) {
    for (_, replica) in replicas { replica.reporter.resync(region) }
    schedule(in: .zero)
  }

  // MARK: Tombstones

  /// Durable when it returns.
  func recordDeletion(of name: String, epoch: Int64, failoverEpoch: Int?, knownBy region: String? = nil) async throws {
    updateTombstones {
      $0.add(name, epoch: epoch, failoverEpoch: failoverEpoch)
      if let region { $0.confirm(name, epoch: epoch, by: region) }
    }
    schedule()
    try await topic?.progressCursor.flush()
  }

  /// A subscription whose deletion failed after its tombstone was saved continues in every region.
  func revokeDeletion(of subscription: Subscription) {
    if subscription.state == .open, tombstones.localDeletion(of: subscription.name) != nil {
      updateTombstones { $0.setLocalDeletion(of: subscription.name, epoch: nil) }
    }
    guard subscription.state == .open, let deletion = tombstones[subscription.name], let replica = subscription.replica,
      replica.generation.isDeleted(by: deletion)
    else { return }
    replica.outlive(deletion: deletion)
  }

  func updateTombstones(_ change: (inout SubscriptionTombstones) -> Void) {
    guard let topic else { return }
    change(&tombstones)
    tombstones.prune(regions: topic.subscriptionSync.reportRegions, nowMs: WallClock.nowMs())
    topic.progressCursor.replication = tombstones.isEmpty ? nil : CursorReplication(record: tombstones.encoded)
  }

  // MARK: Work

  /// Whether every other region has saved all acknowledgements and deletions, and there is no problem to report.
  func isQuiet(except excused: Set<String>) -> Bool {
    guard let topic, timer == nil, changed.isEmpty, maintained.isEmpty else { return false }
    return topic.subscriptionSync.reportRegions.subtracting(excused).allSatisfy(isSettled)
  }

  func isSettled(in region: String) -> Bool {
    tombstones.unconfirmed(by: region).isEmpty
      && replicas.allSatisfy { $0.replica.reporter.isSettled($0.subscription, in: region) }
  }

  func schedule(in delay: TimeAmount = interval) {
    let at = NIODeadline.now() + delay
    guard let topic, topic.state != .closed, timer.map({ at < $0.at }) ?? true else { return }
    timer?.task.cancel()
    timer = (topic.eventLoop.scheduleTask(deadline: at) { [weak self] () -> Void in self?.run() }, at)
  }

  private func run() {
    timer = nil
    guard let topic, topic.state != .closed else { return }
    let all = replicas
    for (subscription, replica) in all {
      let name = Name(subscription.name)
      replica.reporter.collect()
      if hasNewEntries, replica.hasEarlyAcknowledgements { changed.insert(name) }
      if changed.contains(name), maintained.insert(name).inserted { maintain(replica, name, of: topic) }
    }
    changed.formIntersection(maintained)
    (hasReplicas, hasNewEntries) = (!all.isEmpty, false)
    index.forget(before: all.map(\.replica.translated).min() ?? .latest)
    for region in topic.policies.plan.remoteClusters.sorted() {
      let sender = senders[region] ?? ReportSender(to: region)
      senders[region] = sender
      sender.send(all, of: topic, self)
    }
  }

  private func maintain(_ replica: SubscriptionReplica, _ name: Name, of topic: Topic) {
    changed.remove(name)
    Task(on: topic.eventLoop) { [self] in
      do {
        while try await replica.maintain() {}
      } catch {
        topic.logger.debug(
          "failed to translate acknowledgements; retrying",
          metadata: ["subscription": "\(name.text)", "reason": "\(error)"])
        changed.insert(name)
      }
      maintained.remove(name)
      if changed.contains(name) { schedule() }
    }
  }
}
