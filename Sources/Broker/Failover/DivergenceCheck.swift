import Bytes
import Catalog
import EventLoops
import Failover
import TopicLog
import Topics

/// Finds the cuts or the divergence of one broker's topics. It loads only those for which the metadata does not answer.
struct DivergenceCheck: Sendable {
  private static let readsAtOnce: Int = 64
  /// A count reads the log.
  private static let loadsAtOnce: Int = 8
  /// No topic of a batch is loaded later than this.
  private static let batchTime: TimeAmount = .seconds(5)

  let broker: Broker
  let home: NamespaceHome
  /// Nil to find the cuts.
  let cuts: NameMap<Position>?

  /// - Parameter batch: nil for all topics, however long they take.
  func run(on batch: [TopicName]?, in namespace: NamespaceName) async throws -> FailoverPart {
    let deadline: NIODeadline = batch == nil ? .distantFuture : .now() + Self.batchTime
    var wanted: Set<TopicName> = Set(batch ?? broker.directory.present(in: namespace))
    if batch == nil { wanted.formUnion(try await broker.catalog.storedTopics(in: namespace)) }
    let names: [TopicName] = wanted.filter { $0.isPersistent && broker.context.owns($0) }.sorted()
    let stored: [FailoverPart?] = await names.concurrentMap(atOnce: Self.readsAtOnce) { name in
      // A topic whose metadata cannot be read is loaded, which reports the reason.
      try? await readStored(name)
    }
    let open: [TopicName] = zip(names, stored).filter { $0.1 == nil }.map(\.0)
    // Counted from here too, so that slow metadata cannot keep every topic from being loaded.
    let lastStart: NIODeadline = max(deadline, .now() + .seconds(1))
    let loaded: [FailoverPart] = await open.concurrentMap(atOnce: Self.loadsAtOnce) { name in
      guard .now() < lastStart else { return FailoverPart() }
      do { return try await load(name) } catch let error as BrokerError where error.kind == .topicNotFound {
        return FailoverPart(finished: [name])
      } catch {
        return FailoverPart(pending: ["\(name): \(error)"])
      }
    }
    var all: FailoverPart = FailoverPart(covered: names, finished: [])
    for part in stored.compactMap({ $0 }) + loaded { all.add(part) }
    return all
  }

  /// Nil if the topic must be loaded.
  private func readStored(_ name: TopicName) async throws -> FailoverPart? {
    var part: FailoverPart = FailoverPart(finished: [name])
    guard !broker.policies.isBeingDeleted(name) else { return part }
    guard !broker.directory.isPresent(name) else { return nil }
    guard let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata) else {
      return part
    }
    guard let topic = StoredTakeover(log) else { return nil }
    guard let cuts else {
      guard let own = topic.cuts(of: name, in: home) else { return nil }
      part.cuts = own
      return part
    }
    let cut: Position = cuts[name.description] ?? .earliest
    switch topic.divergence(after: cut) {
    case .nothing: return part
    case .needsLoading: return nil
    case .dependsOnEntry:
      let entry: LogEntry? = try await broker.context.loader.readStored(cut, of: name, on: broker.context.group.next())
      return entry.map(topic.isLastLocal) == true ? part : nil
    }
  }

  private func load(_ name: TopicName) async throws -> FailoverPart {
    let topic: Topic = try await broker.topics.existingTopic(name)
    // Only of this topic: a scan has hundreds of batches, and the broker thousands of loaded topics.
    await broker.policyUpdater.refresh(.persistent(topic))
    // It does not wait for a failover in progress.
    var epoch: NamespaceHome = home
    epoch.transition = nil
    try await topic.settle(epoch, until: .now() + .seconds(1))
    var part: FailoverPart = FailoverPart(finished: [name])
    guard let cuts else {
      part.cuts = await topic.perform { $0.failoverCuts }
      return part
    }
    let cut: Position = cuts[name.description] ?? .earliest
    if let active = home.region, let found = try await DivergentEntries(of: topic, from: active).summary(after: cut) {
      part.divergence = [found]
    }
    return part
  }
}
