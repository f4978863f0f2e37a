import Broker
import Catalog
import EventLoops
import MetadataStore
import TopicLog
import Topics

/// Finds the topics of this broker that a round must visit. It loads none.
struct CaptureSurvey: Sendable {
  /// They may have unsaved entries or state.
  private(set) var changed: [TopicName] = []
  /// The running base may lack them.
  private(set) var uncopied: [TopicName] = []
  /// Whether `changed` leaves topics for a later round.
  private(set) var omitsChanged: Bool = false
  private(set) var omitsUncopied: Bool = false
  /// Whether some topic is neither listed here nor known to be saved.
  private(set) var hasUnknown: Bool = false

  private struct Finding: Sendable {
    let name: TopicName
    let standing: BackupStanding?
  }

  /// - Parameter limit: of the unloaded topics in each list.
  init(for order: CaptureOrder, of broker: Broker, limit: Int) async throws {
    let topics = BackupTopics(broker)
    let unread: [TopicName] = topics.unloaded(in: order.namespace, limit: 256) { !$1 }.names
    _ = await unread.sorted().concurrentMap(atOnce: 16) { await topics.examine($0) }
    // A topic that moves between the directory and the index meanwhile is in one of the two lists of present ones.
    var present: Set<TopicName> = Set(topics.present(in: order.namespace))
    if broker.policies.cachedPolicies(for: order.namespace) == nil {
      try await readRecords(order, topics, broker.policies.metadata, except: present, limit: limit)
    } else {
      readIndex(order, topics, limit: limit)
    }
    present.formUnion(topics.present(in: order.namespace))
    let loaded: [Finding] = await topics.inspect(present.sorted()) {
      Finding(name: $0.name, standing: $0.log.stored.flatMap { BackupStanding($0) })
    }
    for finding in loaded where finding.standing != nil && !order.needsRound(finding.standing) {
      present.remove(finding.name)
      if order.lacksBase(finding.standing) { uncopied.append(finding.name) }
    }
    changed = present.union(changed).filter(topics.owns).sorted()
    uncopied = Set(uncopied).subtracting(changed).filter(topics.owns).sorted()
  }

  private mutating func readIndex(_ order: CaptureOrder, _ topics: BackupTopics, limit: Int) {
    hasUnknown = !topics.isListed(order.namespace)
    // Asked before and after, because an examination moves a topic from these to the others.
    func hasUnread() -> Bool { topics.unloaded(in: order.namespace, limit: 0) { !$1 }.total > 0 }
    hasUnknown = hasUnknown || hasUnread()
    defer { hasUnknown = hasUnknown || hasUnread() }
    let due = topics.unloaded(in: order.namespace, limit: limit) { $1 && order.needsRound($0) }
    (changed, omitsChanged) = (due.names, due.total > due.names.count)
    let lacking = topics.unloaded(in: order.namespace, limit: limit) { $1 && order.lacksBase($0) }
    (uncopied, omitsUncopied) = (lacking.names, lacking.total > lacking.names.count)
  }

  private mutating func readRecords(
    _ order: CaptureOrder, _ topics: BackupTopics, _ metadata: any MetadataStore, except present: Set<TopicName>,
    limit: Int
  ) async throws {
    // The records of a loaded topic are outdated.
    let names: [TopicName] = try await topics.stored(in: order.namespace).filter { !present.contains($0) }
    let findings: [Finding] = try await names.concurrentMap(atOnce: 32) { name in
      let log: StoredLog? = try await StoredLog.read(name: name.storagePath, metadata: metadata)
      return Finding(name: name, standing: log.flatMap { BackupStanding($0) })
    }
    let unsaved: [TopicName] = findings.filter { $0.standing?.isSaved == false }.map(\.name)
    (changed, omitsChanged) = (Array(unsaved.prefix(limit)), unsaved.count > limit)
    uncopied = order.isBaseRunning ? findings.filter { order.lacksBase($0.standing) }.map(\.name) : []
  }
}
