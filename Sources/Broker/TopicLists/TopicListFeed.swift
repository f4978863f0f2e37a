import Catalog
import EventLoops
import MetadataStore

/// Follows the persistent topics of a namespace that match one pattern, for all watchers of that pattern. It watches the metadata
/// store, so it also sees the topics of other brokers. In a standby, it polls the active region instead.
///
/// Its state is confined to `eventLoop`; its methods can be called from anywhere.
///
/// If its metadata watch ends, it lists the topics again and reports the difference.
final class TopicListFeed: @unchecked Sendable {
  /// A watcher gets either `listed` and then every change, or `failed`.
  enum Event: Sendable {
    case listed([String], hash: String)
    case changed(TopicList.Change, hash: String)
    case failed(BrokerError)
  }

  typealias Receiver = @Sendable (Event) -> Void

  /// Changes are collected for this long, because each report hashes the whole list.
  private static let reportDelay: TimeAmount = .milliseconds(50)
  private static let pollInterval: TimeAmount = .seconds(1)

  private let context: BrokerContext
  private let catalog: TopicCatalog
  private let queries: ClientQueries
  private let namespace: NamespaceName
  private let pattern: TopicPattern
  private let eventLoop: any EventLoop
  private var task: Task<Void, Never>?
  /// Nil until the first listing.
  private var list: TopicList?
  private var joining: [UInt64: Receiver] = [:]
  private var watchers: [UInt64: Receiver] = [:]
  private var reportTimer: Scheduled<Void>?

  init(
    _ pattern: TopicPattern, in namespace: NamespaceName, context: BrokerContext, catalog: TopicCatalog,
    queries: ClientQueries
  ) {
    self.queries = queries
    (self.pattern, self.namespace, self.context, self.catalog) = (pattern, namespace, context, catalog)
    eventLoop = context.group.next()
  }

  func add(_ id: UInt64, _ receiver: @escaping Receiver) {
    eventLoop.execute { [self] in
      joining[id] = receiver
      if task == nil { task = Task(on: eventLoop) { await self.run() } } else { scheduleReport() }
    }
  }

  func remove(_ id: UInt64, isLast: Bool) {
    eventLoop.execute { [self] in
      (joining[id], watchers[id]) = (nil, nil)
      if isLast { task?.cancel() }
    }
  }

  /// Clients stop polling once they have a watcher, so a watch that ends is replaced, and what it missed is reported.
  private func run() async {
    while !Task.isCancelled {
      do {
        try await follow()
      } catch {
        guard !Task.isCancelled else { return }
        context.logger.debug("failed to watch topics", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
        eventLoop.execute { self.refuse(.notReady("Failed to list the topics of \(self.namespace): \(error)")) }
      }
      await pauseUnlessCancelled(for: .milliseconds(500))
    }
  }

  private func follow() async throws {
    let changes: AsyncStream<PolicyChange> = context.policies.changes()
    let active: String? = queries.activeRegion(of: namespace)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { [self] in
        for await _ in changes where queries.activeRegion(of: namespace) != active { return }
      }
      group.addTask { [self] in
        try await followActiveRegion()
        try await followStore()
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }

  /// Returns when there is no other region to ask.
  private func followActiveRegion() async throws {
    var (known, start): (TopicList?, NIODeadline) = (nil, .now())
    while let listed = try await queries.topics(of: namespace, mode: .persistent, matching: pattern, known: known) {
      if listed.hash != known?.hash { replaceList(with: listed) }
      known = listed
      // A large namespace is listed less often.
      try await pause(for: max(Self.pollInterval, .nanoseconds(5 * (NIODeadline.now() - start).nanoseconds)))
      start = .now()
    }
  }

  private func replaceList(with listed: TopicList) {
    eventLoop.execute { [self] in
      if list == nil { list = listed } else { list?.replace(with: listed) }
      report()
    }
  }

  private func followStore() async throws {
    let prefix: String = TopicCatalog.topicKeyPrefix(of: namespace)
    let events: AsyncStream<MetadataEvent> = try await context.metadata.watch(prefix: prefix)
    let listed: TopicList = TopicList(
      try await catalog.storedTopics(in: namespace, where: pattern.matches).map(\.description))
    replaceList(with: listed)
    for await event in events {
      guard let topic: TopicName = TopicCatalog.topic(atKey: event.key, after: prefix, in: namespace),
        pattern.matches(topic)
      else { continue }
      await eventLoop.perform { [self] in
        list?.set(topic.description, exists: event.kind == .put)
        if list?.hasChange == true { scheduleReport() }
      }
    }
  }

  private func scheduleReport() {
    guard reportTimer == nil else { return }
    reportTimer = eventLoop.scheduleTask(in: Self.reportDelay) { self.report() }
  }

  private func report() {
    reportTimer.take()?.cancel()
    let change: TopicList.Change? = list?.takeChange()
    guard let list else { return }
    let hash: String = list.hash
    if let change { for receive in watchers.values { receive(.changed(change, hash: hash)) } }
    guard !joining.isEmpty else { return }
    guard list.encodedSize <= catalog.topicListLimit else { return refuse(catalog.topicListTooLong(in: namespace)) }
    for (id, receive) in exchange(&joining, with: [:]) {
      watchers[id] = receive
      receive(.listed(list.names, hash: hash))
    }
  }

  private func refuse(_ error: BrokerError) {
    for receive in exchange(&joining, with: [:]).values { receive(.failed(error)) }
  }
}
