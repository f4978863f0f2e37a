import Access
import Broker
import Catalog
import EventLoops
import MeshHealth
import Statistics
import Telemetry
import Topics

/// Summarizes one broker's topics for the status of its region: what they keep, and what they hold from other regions.
final class TopicSurvey: Sendable {
  struct Result: Codable, Sendable {
    struct Count: Codable, Sendable {
      var topics: Int = 0
      var unkept: Int = 0
    }

    static let maximumCursors: Int = 20

    var namespaces: [String: Count] = [:]
    var origins: [OriginHolding] = []
    var unservedCursors: [UnservedCursor] = []
    /// These are absent if the broker runs an earlier release.
    var subscriptions: [SubscriptionLag]?
    var quorums: [NamespaceQuorum]?
    var blockedRelays: [BlockedRelay]?
    var inboundGaps: [InboundGaps]?
    var stalledConsumers: [StalledConsumer]?
    var stuckProducers: [StuckProducer]?
    var abandonedTransactions: [AbandonedTransaction]?
    var refusedReplicators: [ReplicatorRefusal]?
    var missingTopics: [MissingTopic]?
    var clients: [String: ClientCount]?
  }

  /// What is known about the other regions at the time of a survey.
  struct Context: Sendable {
    var book: ReportBook.Contents
    /// The incarnation at the other end of each link that is up.
    var linked: [String: UInt64]
    /// The regions whose links are down.
    var unreachable: Set<String>

    func state(of origin: OriginID, hasStream: Bool, newestMs: Int64) -> OriginHolding.State {
      let known = book.statuses.first { $0.status.region == origin.region }
      let isReplaced =
        (linked[origin.region] ?? known?.status.report.incarnation ?? origin.incarnation) != origin.incarnation
      if linked[origin.region] != nil {
        if !isReplaced { return .live }
      } else if let known, !isReplaced {
        if unreachable.contains(origin.region) && known.via == origin.region ? known.ageMs <= 2500 : known.isFresh {
          return .live
        }
      } else if hasStream, known?.isFresh != true {
        // A stream can precede the first report, and an earlier release sends no reports.
        return .live
      }
      let lastMs = max(newestMs, book.contacts.first { $0.origin == origin }?.reportedAtMs ?? 0)
      let accepted = book.acceptedLosses + book.statuses.flatMap(\.status.acceptedLosses)
      let others: [RegionStatus] = book.statuses.filter(\.isFresh).map(\.status)
      if accepted.inForce(among: others).cover(origin, throughMs: lastMs) { return .accepted }
      return isReplaced ? .replaced : .silent
    }
  }

  /// A survey of many topics that found nothing to report but counts.
  private struct Calm: Sendable {
    let result: Result
    let at: NIODeadline
    let revision: UInt64
    let linked: [String: UInt64]
  }

  private static let manyTopics: Int = 1000
  private static let calmLifetime: TimeAmount = .seconds(5)

  private let broker: Broker
  private let counter: MissingMessageCounter
  private let calm: NIOLockedValueBox<Calm?> = NIOLockedValueBox(nil)
  private let abandonment: NIOLockedValueBox<AbandonmentWatch> = NIOLockedValueBox(AbandonmentWatch())

  init(of broker: Broker, logger: Logger) {
    self.broker = broker
    counter = MissingMessageCounter(of: broker, logger: logger)
  }

  /// Does the reading that earlier surveys asked for.
  func catchUp() async { await counter.work() }

  /// Repeats a recent survey of many topics that found nothing, unless the policies or the other regions have changed.
  func runUnlessCalm(_ context: Context) async -> Result {
    guard let last: Calm = calm.withLockedValue({ $0 }), .now() - last.at < Self.calmLifetime,
      last.revision == broker.policies.revision, last.linked == context.linked, context.unreachable.isEmpty,
      (last.result.origins.map(\.origin) + context.book.contacts.map(\.origin)).allSatisfy({
        context.linked[$0.region] == $0.incarnation
      })
    else { return await run(context) }
    return last.result
  }

  func run(_ context: Context) async -> Result {
    let (start, revision): (NIODeadline, UInt64) = (.now(), broker.policies.revision)
    let loaded: TopicDigest = await TopicDigest.of(broker)
    var result = Result()
    var sums: [NamespaceName: IdleInventory] = broker.inventory.idleInventory()
    for (namespace, sum) in sums { result.namespaces["\(namespace)"] = .init(topics: sum.topics, unkept: sum.unkept) }
    var clients: [String: ClientCount] = [:]
    for (namespace, sum) in loaded.namespaces {
      if sum.clients != .zero { clients["\(namespace)"] = sum.clients }
      guard sum.count.topics > 0 else { continue }
      result.namespaces["\(namespace)", default: .init()].topics += sum.count.topics
      result.namespaces["\(namespace)", default: .init()].unkept += sum.count.unkept
      for (region, count) in sum.uncopied {
        sums[namespace, default: IdleInventory()].subscriptions[region, default: (0, 0)].uncopied += count
      }
    }
    result.clients = clients
    result.addSafeguards(of: loaded.notable, idle: sums)
    result.inboundGaps = InboundGaps.uniting(
      loaded.notable.flatMap(\.inboundGaps) + broker.inventory.idleInboundGaps + broker.deleter.localDeletions.gaps)
    result.stalledConsumers = StalledConsumer.longest(of: loaded.notable.flatMap(\.stalledConsumers))
    result.stuckProducers = StuckProducer.first(of: loaded.notable.flatMap(\.stuckProducers))
    result.abandonedTransactions = abandonment.withLockedValue {
      $0.abandoned(among: loaded.notable.flatMap(\.inheritedTransactions), now: start)
    }
    result.refusedReplicators = broker.replicatorRefusals.current(in: broker.policies.localCluster)
    result.missingTopics = broker.topics.missingTopics()
    result.blockedRelays = BlockedRelay.uniting(
      loaded.notable.flatMap { topic in
        topic.relays.compactMap { BlockedRelay($0, of: topic.name, in: broker.policies.localCluster) }
      })
    for (topic, remotes) in broker.inventory.idleUnservedCursors.prefix(Result.maximumCursors) {
      result.unservedCursors += remotes.map { UnservedCursor(topic: topic.description, remote: $0) }
    }
    for topic in loaded.notable {
      for remote in topic.unservedCursors where result.unservedCursors.count < Result.maximumCursors {
        result.unservedCursors.append(UnservedCursor(topic: topic.name.description, remote: remote))
      }
    }
    var received: [OriginID: TopicDigest.Received] = loaded.received
    for contact in context.book.contacts where received[contact.origin] == nil {
      received[contact.origin] = TopicDigest.Received()
    }
    var wanted = MissingMessageCounter.Wanted()
    result.origins = received.sorted { $0.key < $1.key }.map { holding(of: $0.key, $0.value, context, &wanted) }
    counter.want(wanted)
    let isCalm: Bool =
      broker.directory.count > Self.manyTopics && loaded.notable.isEmpty && result.unservedCursors.isEmpty
      && result.inboundGaps == nil && result.origins.allSatisfy { $0.state == .live }
    let found: Calm? = isCalm ? Calm(result: result, at: start, revision: revision, linked: context.linked) : nil
    calm.withLockedValue { $0 = found }
    return result
  }

  private func holding(
    of origin: OriginID, _ received: TopicDigest.Received, _ context: Context,
    _ wanted: inout MissingMessageCounter.Wanted
  ) -> OriginHolding {
    let newestMs = received.newestMs ?? 0
    var holding = OriginHolding(
      origin: origin,
      state: context.state(of: origin, hasStream: received.hasStream, newestMs: newestMs))
    holding.newestMs = newestMs
    if holding.state == .live {
      holding.otherNamespaces = received.namespaces.map { "\($0)" }.sorted()
    }
    guard holding.state == .silent || holding.state == .replaced else { return holding }

    if holding.state == .replaced { holding.refilledNamespaces = refilledNamespaces(of: origin.region, context) }
    let contact = context.book.contacts.first { $0.origin == origin }
    if let contact, context.book.statuses.contains(where: { $0.status.region == origin.region }) {
      // Only a loaded topic knows its watermarks.
      let namespaces = contact.completeThroughMs.keys.compactMap { try? NamespaceName($0) }
      wanted.namespaces.formUnion(namespaces)
      wanted.lost.insert(OriginKey(region: origin.region, incarnation: origin.incarnation))
      let pair: [String] = [origin.region, broker.policies.localCluster]
      if holding.state == .replaced || context.book.statuses.contains(where: { !pair.contains($0.status.region) }) {
        wanted.isCompared = true
      }
      holding.otherNamespaces = namespaces.filter { !counter.isLoaded($0) }.map(\.description).sorted()
      holding.isComplete = holding.otherNamespaces.isEmpty
      for namespace in namespaces {
        guard let omittedMs = broker.holder.omittedThroughMs(in: namespace) else { continue }
        holding.omittedThroughMs = max(holding.omittedThroughMs ?? 0, omittedMs)
        holding.otherNamespaces = Set(holding.otherNamespaces + [namespace.description]).sorted()
      }
    }
    let survivors = Self.survivors(of: origin, context)
    for item in received.items {
      let (topic, firstEntry, last) = (item.topic, item.firstEntry, item.last)
      var mark = OriginHolding.Mark(
        topic: topic.name.description, ledger: last.position.ledgerID, entry: last.position.entryID,
        storedAtMs: last.storedAtMs)
      var behind = survivors.compactMapValues { $0(mark.topic, topic.name.namespace) }.filter {
        $0.value < last.position
      }
      if holding.state == .replaced { behind[origin.region] = OriginPosition.none }
      if firstEntry == nil { mark.missing = behind.mapValues { _ in 0 } }
      if !behind.isEmpty, firstEntry != nil {
        let question = MissingMessageCounter.Question(
          topic: topic.name, origin: last.key, last: last.position, firstEntry: firstEntry, watermarks: behind)
        // Relays deliver messages even after the last contact with their origin.
        let lastContact: SourceContact? =
          broker.policies.cachedPolicies(for: topic.name.namespace)?.relay == nil ? contact : nil
        wanted.counts[question] = (
          topic, lastContact.map { max($0.heardAtMs, min(last.storedAtMs, .max / 2)) + 10_000 }
        )
        let answer = counter.answer(to: question)
        (mark.missing, mark.isPartial) = (answer?.counts, answer?.isExact == false ? true : nil)
      }
      holding.marks.append(mark)
    }
    holding.sumMarks()
    holding.keepNewestMarks(OriginHolding.maximumMarks)
    return holding
  }

  private func refilledNamespaces(of region: String, _ context: Context) -> [String]? {
    let reported: UInt64? = context.book.statuses.first { $0.status.region == region }?.status.report.incarnation
    guard let current = context.linked[region] ?? reported else { return nil }
    let names: [NamespaceName] = broker.policies.namespaces().filter {
      broker.policies.cachedPolicies(for: $0)?.refilled?[region] == "\(current)"
    }
    return names.isEmpty ? nil : names.map(\.description)
  }

  /// For each other region that has lost the origin too: its watermark of a topic, or nil if that is not known.
  private static func survivors(of origin: OriginID, _ context: Context)
    -> [String: (String, NamespaceName) -> OriginPosition?]
  {
    var survivors: [String: (String, NamespaceName) -> OriginPosition?] = [:]
    for status in context.book.statuses.filter(\.isFresh).map(\.status) where status.region != origin.region {
      let holding = status.holding(of: origin) ?? OriginHolding(origin: origin, state: .silent)
      guard status.isComplete, holding.isComplete, holding.state == .silent || holding.state == .replaced else {
        continue
      }
      let positions = Dictionary(
        holding.marks.map { ($0.topic, OriginPosition(ledgerID: $0.ledger, entryID: $0.entry)) }
      ) { first, _ in first }
      let namespaces = Set(status.namespaces.map(\.namespace))
      survivors[status.region] = { topic, namespace in
        if let position = positions[topic] { return position }
        return holding.omittedThroughMs == nil && namespaces.contains(namespace.description) ? OriginPosition.none : nil
      }
    }
    return survivors
  }
}
