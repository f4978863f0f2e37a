import Broker
import Catalog
import EventLoops
import MetadataStore
import Ownership
import TopicLog
import Topics

/// Holds a deletion until the backup has the topic's last entries. Thread-safe.
final class DeletionWait: DeletionWitness {
  /// How long a topic stays sealed for a deletion that may have been given up.
  private static let sealTime: TimeAmount = .seconds(60)
  private static let unloaded: BrokerError = .notReady("it was unloaded")

  private let broker: Broker
  private let limit: TimeAmount
  private let requestRound: @Sendable (NamespaceName) async -> Void
  private let unannounced: NIOLockedValueBox<Set<NamespaceName>> = NIOLockedValueBox([])
  private var topics: BackupTopics { BackupTopics(broker) }
  private var metadata: any MetadataStore { broker.policies.metadata }

  init(broker: Broker, interval: Duration, requestRound: @escaping @Sendable (NamespaceName) async -> Void) {
    (self.broker, self.requestRound) = (broker, requestRound)
    // Shorter than the timeouts of admin clients and of requests between brokers.
    limit = TimeAmount(min(interval * 10, .seconds(20)))
  }

  func willDelete(_ name: TopicName) async throws {
    do {
      guard case (let id?, let sealed) = try await save(name) else { return }
      var note = DeletionNote(topic: name, id: id, atMs: WallClock.nowMs())
      note.isWithNamespace = try await broker.policies.isMarked(.namespace(name.namespace))
      try await metadata.put(note.key, PolicyJSON.encode(note))
      // The seal ends with an unload, and the topic may have accepted messages since. Another request may have deleted it.
      if let sealed, try await topics.visit(name) ?? sealed !== sealed { throw Self.unloaded }
      announceDeletions(in: name.namespace)
    } catch {
      // Unless it is marked as deleted, the topic serves its clients again.
      if let topic: Topic = topics.loaded(name), await topic.eventLoop.perform({ Self.sealIfClosed(topic) }) {
        await topics.unload(topic)
      }
      throw BrokerError.notReady(
        "Topic \(name) cannot be deleted until it is backed up: \(error). Check `meridian backup status "
          + "\(name.namespace)` and try again, or disable the backup")
    }
  }

  func willDelete(_ namespace: NamespaceName) async throws {
    var ends: Set<Int64?> = []
    do {
      try await broker.ownership?.settle(namespace)
      // The window's second advance comes from a round that began after this call, whatever the clocks say.
      try await wait(in: namespace) {
        ends.insert(try await record(of: namespace)?.progress.coverage.restorableThroughMs)
        return ends.count > 2
      }
    } catch {
      throw BrokerError.notReady("The deletion of namespace \(namespace) is waiting for its backup: \(error)")
    }
  }

  /// The window can end before the last entries that were saved, and a restore often follows a deletion at once.
  private func announceDeletions(in namespace: NamespaceName) {
    guard unannounced.withLockedValue({ $0.insert(namespace).inserted }) else { return }
    topics.group.next().scheduleTask(in: .seconds(1)) { [weak self] in
      guard let self else { return }
      unannounced.withLockedValue { _ = $0.remove(namespace) }
      Task(on: topics.group.next()) { await self.requestRound(namespace) }
    }
  }

  /// Returns the topic's ID in the backup, if it has one, and the topic, if it had to be sealed.
  private func save(_ name: TopicName) async throws -> (id: Int64?, sealed: Topic?) {
    if !topics.isPresent(name) {
      guard let log = try await StoredLog.read(name: name.storagePath, metadata: metadata) else { return (nil, nil) }
      // Nobody else can load a topic that is marked as deleted.
      if broker.policies.isBeingDeleted(name), BackupStanding(log)?.isSaved != false {
        return (BackupProgress(log)?.id, nil)
      }
    }
    guard let topic: Topic = try await topics.visit(name) else { return (nil, nil) }
    try await requireWorkingBackup(of: topic)
    await topic.eventLoop.perform { topic.backup.seal() }
    topic.eventLoop.scheduleTask(in: Self.sealTime) { [weak self, weak topic] in
      if let self, let topic { Task(on: topic.eventLoop) { await self.topics.unload(topic) } }
    }
    try await wait(in: name.namespace) { try await topic.eventLoop.submit { try Self.isSaved(topic) }.get() }
    guard try await topic.log.confirmOwnership() else { throw BrokerError.notReady("another broker has taken it") }
    let id: Int64? = try await topic.eventLoop.submit { try BackupProgress(Self.log(of: topic))?.id }.get()
    return (id, topic)
  }

  /// While rounds report a problem, the clients stay connected until a round has advanced this topic.
  private func requireWorkingBackup(of topic: Topic) async throws {
    let namespace: NamespaceName = topic.name.namespace
    let before: Position? = await topic.eventLoop.perform {
      topic.state == .closed ? nil : topic.backup.progress?.position
    }
    guard let before, try await record(of: namespace)?.problem != nil else { return }
    try await wait(in: namespace) {
      try await topic.eventLoop.submit {
        guard try !Self.isSaved(topic), let now: BackupProgress = topic.backup.progress else { return true }
        let isCurrent: Bool = now.position >= topic.backup.decided.through && topic.transactions.hasUndecided
        return isCurrent || now.position > before && now.interruption == nil
      }.get()
    }
  }

  private func record(of namespace: NamespaceName) async throws -> SeriesRecord? {
    try await SeriesRegistry(policies: broker.policies).align(namespace)
  }

  /// The deleter may have closed the topic itself, and only a sealed topic then closes its log.
  private static func sealIfClosed(_ topic: Topic) -> Bool {
    if topic.state == .closed { topic.backup.seal() }
    return topic.state == .closed
  }

  /// An unloaded topic would look like one that the backup has never seen.
  private static func log(of topic: Topic) throws -> StoredLog {
    guard let log: StoredLog = topic.log.stored else { throw unloaded }
    return log
  }

  private static func isSaved(_ topic: Topic) throws -> Bool {
    let log: StoredLog = try log(of: topic)
    return topic.lifecycle.pendingAppends == 0 && BackupStanding(log)?.isSaved != false
  }

  /// Asks for rounds until the condition holds, or the backup is disabled.
  private func wait(in namespace: NamespaceName, until isDone: () async throws -> Bool) async throws {
    let deadline: NIODeadline = .now() + limit
    var nextRequest: NIODeadline = .now()
    while broker.policies.backupPolicy(of: namespace) != nil, try await !isDone() {
      guard .now() < deadline else { throw BrokerError.notReady("no round of the backup has finished in time") }
      if .now() >= nextRequest {
        nextRequest = .now() + .milliseconds(250)
        Task(on: topics.group.next()) { await self.requestRound(namespace) }
      }
      try await pause(for: .milliseconds(25))
    }
  }
}
