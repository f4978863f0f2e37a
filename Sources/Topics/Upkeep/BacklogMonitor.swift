import Bytes
import Catalog
import Compaction
import EventLoops
import Subscriptions
import Telemetry
import TopicLog

/// The part of a topic that measures its backlog and enforces the quotas. Synchronous members are used on the topic's loop.
///
/// Replicators' cursors count, but are never moved (ARCHITECTURE.md, R8); readers hold nothing back.
package struct BacklogMonitor: Sendable {
  struct State {
    /// The policy of each exceeded quota, by quota type.
    fileprivate var exceeded: [String: BacklogQuota.Policy] = [:]
    @Rare fileprivate var age: BacklogAge?
  }

  private let topic: Topic
  private var state: State {
    get { topic.backlogState }
    @inline(__always) nonmutating _modify { yield &topic.backlogState }
  }

  init(_ topic: Topic) { self.topic = topic }

  /// The policy that applies to a new producer; nil if no quota is exceeded.
  var blockingPolicy: BacklogQuota.Policy? { state.exceeded.values.first }

  /// The bytes of the messages that the slowest cursor still needs, replicators included.
  var size: Int64 { backlogStart.map { topic.log.messageSize(from: $0.position) } ?? 0 }

  /// What a producer that comes now is refused for. Looked at anew: the backlog may have gone a moment ago.
  func exceededQuota(nowMs: Int64) -> BacklogQuota.Policy? {
    if blockingPolicy != nil { checkQuotas(nowMs: nowMs) }
    return blockingPolicy
  }

  /// The subscriptions for which a producer that comes now is refused, each with the type of the quota.
  func blockingSubscriptions(nowMs: Int64) -> [(subscription: Subscription, quota: String)] {
    guard exceededQuota(nowMs: nowMs) != nil else { return [] }
    let (bySize, byAge): (String, String) = (BacklogQuota.destinationStorage, BacklogQuota.messageAge)
    let limit: Int64? = state.exceeded[bySize] == nil ? nil : topic.policies.backlogQuotas[bySize]?.limitSize
    let oldest: Position? = state.exceeded[byAge] == nil ? nil : backlogStart?.position
    return topic.subscriptions.durable.compactMap { one -> (subscription: Subscription, quota: String)? in
      guard let first: Position = one.cursor.firstMessage else { return nil }
      if let limit, topic.log.messageSize(from: first) >= limit { return (one, bySize) }
      return first == oldest ? (one, byAge) : nil
    }
  }

  package func checkQuotas(nowMs: Int64) {
    let type = BacklogQuota.destinationStorage
    if let quota = topic.policies.backlogQuotas[type], quota.limitSize >= 0 {
      let isOver = size >= quota.limitSize
      enforce(quota, type, isOver: isOver) { evictSoon(keeping: quota.limitSize) }
    } else {
      state.exceeded[type] = nil
    }
    guard let quota = topic.policies.backlogQuotas[BacklogQuota.messageAge], quota.limitTime > 0 else {
      state.exceeded[BacklogQuota.messageAge] = nil
      return
    }
    guard let next = backlogStart?.position else {
      return enforce(quota, BacklogQuota.messageAge, isOver: false) {}
    }
    // While producers are kept out, every tick counts.
    let isExceeded = state.exceeded[BacklogQuota.messageAge] != nil
    let intervalMs = isExceeded ? 0 : topic.configuration.backlogQuotaCheckInterval.milliseconds
    guard topic.maintenance.takeTurn(.backlogAge, everyMs: intervalMs, nowMs: nowMs) else { return }
    checkAge(of: next, quota, nowMs: nowMs)
  }

  private func enforce(_ quota: BacklogQuota, _ type: String, isOver: Bool, evict: () -> Void) {
    guard isOver, quota.policy != .consumerBacklogEviction else {
      state.exceeded[type] = nil
      if isOver { evict() }
      return
    }
    guard state.exceeded.updateValue(quota.policy, forKey: type) == nil else { return }
    topic.logger.warning("backlog quota exceeded; disconnecting producers", metadata: ["quota": "\(type)"])
    topic.producers.disconnectClients()
  }

  // MARK: Size

  private func evictSoon(keeping limit: Int64) {
    topic.maintenance.run(.eviction) {
      do {
        try await evict(keeping: limit)
      } catch {
        await topic.maintenance.reportFailure(to: "evict backlog", error)
      }
    }
  }

  func evict(keeping limit: Int64) async throws {
    let subscriptions: [Subscription] = try await topic.onLoop { topic in
      topic.subscriptions.durable.filter { $0.cursor.firstMessage.map(topic.log.messageSize(from:)) ?? -1 >= limit }
    }
    try await BacklogEviction(log: topic.log, limit: limit, logger: topic.logger).run(on: subscriptions)
  }

  // MARK: Age

  /// Reads the oldest entry that a cursor still needs: its age decides.
  private func checkAge(of oldest: Position, _ quota: BacklogQuota, nowMs: Int64) {
    topic.maintenance.begin(.backlogAge)
    topic.log.read(from: oldest, maxEntries: 1, maxBytes: 1) { [weak topic] result in
      topic?.maintenance.end(.backlogAge)
      if let entry = try? result.get().first { topic?.backlog.judgeAge(of: entry, quota, nowMs: nowMs) }
    }
  }

  private func judgeAge(of entry: LogEntry, _ quota: BacklogQuota, nowMs: Int64) {
    // It may have been acknowledged meanwhile.
    guard topic.state == .open, let oldest = backlogStart?.position, oldest <= entry.position else { return }
    let storedMs = EntryTime.storedMs(entry.payload)
    let ageMs = max(0, nowMs - storedMs)
    state.age = BacklogAge(position: entry.position, storedMs: storedMs, readAtMs: nowMs)
    let limitMs = Int64(min(quota.limitTime, Int(Int32.max))) * 1000
    enforce(quota, BacklogQuota.messageAge, isOver: ageMs >= limitMs) {
      topic.maintenance.expire(before: nowMs - limitMs, isEviction: true)
    }
  }

  /// The oldest message that a cursor still needs.
  private var backlogStart: (position: Position, cursor: String)? {
    topic.log.cursors.values.filter {
      $0.isDurable && $0.name != Topic.progressCursorName && $0.name != CompactionCursor.name
        && $0.name != TopicBackup.cursorName
    }
    .compactMap { cursor in cursor.firstMessage.map { (position: $0, cursor: cursor.name) } }
    .min { $0.position < $1.position }
  }

  var oldest: (ageSeconds: Int64, cursor: String)? {
    guard let age = state.age, let start = backlogStart else { return nil }
    return age.seconds(from: start.position, nowMs: WallClock.nowMs()).map { ($0, start.cursor) }
  }

  /// The entry to read for the age of the backlog, and the time of the last reading; nil if none is needed. On the loop.
  package var unreadStart: (position: Position, lastReadMs: Int64)? {
    guard topic.state == .open, let start = backlogStart?.position, start != state.age?.position else { return nil }
    return (start, state.age?.readAtMs ?? 0)
  }

  package func readAge(at position: Position) async throws {
    guard let entry = try await topic.read(from: position, maxEntries: 1, maxBytes: 1).first else { return }
    let age = BacklogAge(
      position: entry.position, storedMs: EntryTime.storedMs(entry.payload), readAtMs: WallClock.nowMs())
    await topic.eventLoop.perform { state.age = age }
  }
}

/// When the oldest entry of a topic's backlog was stored. The entry is read again only after the slowest cursor has moved.
struct BacklogAge: Sendable {
  /// How long a reading stands in for that of a cursor that has moved on.
  private static let validMs: Int64 = 120_000

  let position: Position
  let storedMs: Int64
  let readAtMs: Int64

  /// The age of a backlog that now starts at `oldest`; nil if this reading says nothing about it.
  func seconds(from oldest: Position, nowMs: Int64) -> Int64? {
    if oldest == position { return max(0, nowMs - storedMs) / 1000 }
    return oldest > position && nowMs - readAtMs <= Self.validMs ? max(0, readAtMs - storedMs) / 1000 : nil
  }
}

extension IdleTopic {
  /// The oldest entry that a subscription has not acknowledged.
  package var backlogStart: Position? { subscriptions.compactMap(\.cursor.next).min() }
}
