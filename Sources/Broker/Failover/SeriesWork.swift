import Access
import Catalog
import EventLoops
import Failover
import TopicLog
import Topics

/// Carries out a job of a ``SeriesCall`` on one broker's topics, for a few seconds.
struct SeriesWork: Sendable {
  private static let readsAtOnce: Int = 64
  private static let loadsAtOnce: Int = 8
  private static let batchTime: TimeAmount = .seconds(2)

  let job: SeriesCall.Job
  let home: NamespaceHome
  let broker: Broker

  func run(on topics: [TopicName]) async -> FailoverPart {
    let names: [TopicName] = topics.filter(broker.context.owns)
    let stored: [SeriesAnswer.Result?] = await names.concurrentMap(atOnce: Self.readsAtOnce) { name in
      // A topic whose metadata cannot be read is loaded, which reports the reason.
      try? await readStored(name)
    }
    let deadline: NIODeadline = .now() + Self.batchTime
    let open: [TopicName] = zip(names, stored).filter { $0.1 == nil }.map(\.0)
    let loaded: [FailoverPart] = await open.concurrentMap(atOnce: Self.loadsAtOnce) { name in
      guard .now() < deadline else { return FailoverPart() }
      do { return FailoverPart(series: [try await load(name, until: deadline)]) } catch {
        let isAbsent: Bool = (error as? BrokerError)?.kind == .topicNotFound
        return isAbsent ? FailoverPart(series: [absent(name)]) : FailoverPart(pending: ["\(name): \(error)"])
      }
    }
    var all = FailoverPart(covered: names, series: stored.compactMap { $0 })
    for part in loaded { all.add(part) }
    return all
  }

  private var local: OriginKey {
    OriginKey(region: broker.policies.localCluster, incarnation: broker.configuration.incarnation)
  }

  private func absent(_ name: TopicName) -> SeriesAnswer.Result {
    var result = SeriesAnswer.Result(of: name)
    switch job {
    case .tally: result.tally = TopicTally(of: TopicTally.Origin(local))
    case .tail(let scan): result.tail = scan
    case .digest(let scan): result.digest = scan
    case .index: break
    }
    result.tail?.next = nil
    result.digest?.next = nil
    return result
  }

  /// Nil if the topic must be loaded.
  private func readStored(_ name: TopicName) async throws -> SeriesAnswer.Result? {
    guard case .tally = job, !broker.directory.isPresent(name) else { return nil }
    guard let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata) else {
      return absent(name)
    }
    var result = SeriesAnswer.Result(of: name)
    result.tally = broker.resolver.cachedEffectivePolicies(of: name).flatMap { TopicTally(of: local, closed: log, $0) }
    return result.tally == nil || broker.directory.isPresent(name) ? nil : result
  }

  private func load(_ name: TopicName, until deadline: NIODeadline) async throws -> SeriesAnswer.Result {
    let topic: Topic = try await broker.topics.existingTopic(name)
    let scanner = LogScanner(of: topic, others: broker.resolver.destinations(of: name.namespace))
    var result = SeriesAnswer.Result(of: name)
    switch job {
    case .tally:
      // The topic must be fenced and have its cuts, but need not be drained.
      var epoch: NamespaceHome = home
      epoch.transition = nil
      await broker.policyUpdater.refresh(.persistent(topic))
      try await topic.settle(epoch, until: deadline)
      result.tally = try await topic.tally()
    case .tail(let scan): result.tail = try await scanner.advance(scan, until: deadline)
    case .digest(let scan): result.digest = try await scanner.advance(scan, until: deadline)
    case .index:
      do {
        result.isTooFragmented = try await withTimeout(Self.batchTime, on: topic.eventLoop, cancels: false) {
          try await !topic.indexHistory()
        }
      } catch is TimeoutError { result.isPartial = true }
    }
    return result
  }
}
