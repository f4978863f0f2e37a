import Catalog
import EventLoops
import Ownership
import Telemetry
import TopicLog
import Topics
import Transactions

/// The coordinators that this broker runs. Each is loaded when it is first needed, and stopped when it moves. Thread-safe.
final class CoordinatorSlots: Sendable {
  private struct Slot {
    var host: CoordinatorHost?
    var loading: Task<CoordinatorHost, any Error>?
    /// Stops the host when it belongs to another broker.
    var watcher: Task<Void, Never>?
    /// Of the previous host's log.
    var closing: Task<Void, Never>?
  }

  private struct State {
    var slots: [Slot] = Array(repeating: Slot(), count: TransactionLimits.coordinators)
    weak var broker: Broker?
  }

  private static let shuttingDown: BrokerError = .notReady("The broker is starting or shutting down")

  private let context: BrokerContext
  private let owners: CoordinatorOwners
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(context: BrokerContext) {
    self.context = context
    owners = CoordinatorOwners(context: context)
  }

  func open(for broker: Broker) { state.withLockedValue { $0.broker = broker } }

  var running: [CoordinatorHost] { state.withLockedValue { $0.slots.compactMap(\.host) } }

  func running(_ number: Int) -> CoordinatorHost? {
    state.withLockedValue { $0.slots.indices.contains(number) ? $0.slots[number].host : nil }
  }

  /// Throws unless the coordinator is this broker's.
  func host(_ number: Int) async throws -> CoordinatorHost {
    try owners.require(number)
    let (host, loading) = state.withLockedValue { state -> (CoordinatorHost?, Task<CoordinatorHost, any Error>?) in
      let slot: Slot = state.slots[number]
      guard slot.host == nil, slot.loading == nil, let broker = state.broker else { return (slot.host, slot.loading) }
      let loops: [any EventLoop] = Array(context.group.makeIterator())
      let loop: any EventLoop = loops[number % loops.count]
      state.slots[number].loading = Task(on: loop) {
        defer { self.state.withLockedValue { $0.slots[number].loading = nil } }
        await slot.closing?.value
        return try await self.load(number, for: broker, on: loop)
      }
      return (nil, state.slots[number].loading)
    }
    if let host { return host }
    guard let loading else { throw Self.shuttingDown }
    return try await loading.value
  }

  /// Stops a coordinator, and returns when its log is closed. The next request loads it again.
  func unload(_ number: Int) async {
    // A load that fails leaves nothing to stop.
    _ = try? await state.withLockedValue { $0.slots[number].loading }?.value
    if let host = running(number) {
      host.stop(CoordinatorOwners.moving(number))
      // The refusal shows that it has stopped.
      _ = try? await host.submit(.view(limit: 0))
    }
    await state.withLockedValue { $0.slots[number].closing }?.value
  }

  func close() async {
    state.withLockedValue { $0.broker = nil }
    _ = await (0..<TransactionLimits.coordinators).concurrentMap { await self.unload($0) }
  }

  private func load(_ number: Int, for broker: Broker, on loop: any EventLoop) async throws -> CoordinatorHost {
    var opened: CoordinatorJournal?
    do {
      var replayed: CoordinatorState = CoordinatorState(settings: settings(of: number))
      let lossItems: [[UInt8]] = CoordinatorLog.entries(of: replayed.lossRecords(nowMs: WallClock.nowMs()))
      let (journal, history) = try await CoordinatorJournal.open(
        number, loader: context.loader, lossItems: lossItems, on: loop
      ) { [owners] in
        try owners.require(number)
      }
      opened = journal
      for item in (history.checkpoint ?? []) + history.records {
        for record in try CoordinatorLog.records(in: item) { replayed.replay(record) }
      }
      let host: CoordinatorHost = CoordinatorHost(
        number, state: replayed, journal: journal, errands: CoordinatorErrands(broker: broker), on: loop,
        logger: context.logger
      ) { [self] closing in
        state.withLockedValue { state in
          (state.slots[number].host, state.slots[number].closing) = (nil, closing)
          return state.slots[number].watcher.take()
        }?.cancel()
      }
      let watcher: Task<Void, Never>? = context.ownership.map { watch(host, number, in: $0, on: loop) }
      state.withLockedValue { ($0.slots[number].host, $0.slots[number].watcher) = (host, watcher) }
      context.logger.info("loaded transaction coordinator", metadata: ["coordinator": "\(number)"])
      host.tick()
      return host
    } catch {
      await opened?.close()
      var reason: String = "\(error)"
      if case TopicLogError.readFailed = error {
        reason +=
          ". Bring back the ledger's bookies. Only if they cannot return, remove it with `meridian ledgers delete`: "
          + "the coordinator then continues without its earlier outcomes, and a commit that was never confirmed can "
          + "take effect in only some topics"
      }
      context.logger.warning(
        "failed to load transaction coordinator", metadata: ["coordinator": "\(number)", "reason": "\(reason)"])
      throw BrokerError.notReady("Transaction coordinator \(number) could not be loaded: \(reason)")
    }
  }

  private func watch(_ host: CoordinatorHost, _ number: Int, in ownership: BundleOwnership, on loop: any EventLoop)
    -> Task<Void, Never>
  {
    Task(on: loop) { [owners, session = ownership.session] in
      while !Task.isCancelled {
        let seen: Int = ownership.watch.changes.count
        guard ownership.session == session, owners.isOwn(number) else {
          return host.stop(CoordinatorOwners.moving(number))
        }
        await ownership.watch.changes.wait(since: seen, until: .now() + .seconds(60))
      }
    }
  }

  private func settings(of number: Int) -> CoordinatorSettings {
    let configuration: BrokerConfiguration = context.configuration
    let region: String = context.policies.localCluster
    var settings: CoordinatorSettings = CoordinatorSettings(
      number: number, region: region,
      tag: CoordinatorSettings.tag(region: region, incarnation: "\(configuration.incarnation)"))
    func limit(_ count: Int) -> Int { count > 0 ? count : Int(Int32.max) }
    settings.maximumTimeoutMs = Int64(configuration.maxTransactionTimeout / .milliseconds(1))
    settings.maximumOpen = limit(configuration.maxActiveTransactionsPerCoordinator)
    // Without authentication, all clients have the same empty role.
    settings.maximumOpenPerRole = limit(
      configuration.doorkeeper.settings.authenticates ? configuration.maxActiveTransactionsPerRole : 0)
    return settings
  }
}
