import EventLoops
import FoundationEssentials
import ObjectStore
import Offload

/// A broker's drivers for object stores. They run on a thread of their own, which starts when the first one is needed, so
/// that hashing and copying never delay a topic's loop. Its members can be called from any loop.
final class OpenStores: Sendable {
  /// Policies can specify any number of stores.
  private static let limit: Int = 256

  private struct State {
    var running: (group: MultiThreadedEventLoopGroup, engine: OffloadEngine)?
    var drivers: [ObjectStoreConfiguration: any ObjectStore] = [:]
    var isClosed: Bool = false
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  private let incarnation: UInt64
  private let configuration: OffloadEngine.Configuration

  init(incarnation: UInt64, configuration: OffloadEngine.Configuration) {
    (self.incarnation, self.configuration) = (incarnation, configuration)
  }

  var cachedBytes: Int { state.withLockedValue { $0.running?.engine }?.cachedBytes ?? 0 }

  /// - Parameter identifier: what topic records save to find the store again.
  func archive(in store: ObjectStoreConfiguration, identifier: String) throws -> ObjectArchive {
    let (driver, engine): (any ObjectStore, OffloadEngine) = try open(store)
    return engine.archive(in: driver, store: identifier)
  }

  func driver(of store: ObjectStoreConfiguration) throws -> any ObjectStore { try open(store).driver }

  private func open(_ store: ObjectStoreConfiguration) throws -> (driver: any ObjectStore, engine: OffloadEngine) {
    try state.withLockedValue { state in
      guard !state.isClosed else { throw RegionError("the broker is shutting down") }
      let running: (group: MultiThreadedEventLoopGroup, engine: OffloadEngine) = state.running ?? start()
      state.running = running
      if let driver = state.drivers[store] { return (driver, running.engine) }
      let driver: any ObjectStore = try store.open(on: running.group, environment: ProcessInfo.processInfo.environment)
      if state.drivers.count >= Self.limit { state.drivers.popFirst()?.value.close() }
      state.drivers[store] = driver
      return (driver, running.engine)
    }
  }

  func close() async throws {
    let last: State = state.withLockedValue { state in
      defer { state = State(isClosed: true) }
      return state
    }
    for driver in last.drivers.values { driver.close() }
    try await last.running?.group.shutdownGracefully()
  }

  private func start() -> (group: MultiThreadedEventLoopGroup, engine: OffloadEngine) {
    let group: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    return (group, OffloadEngine(incarnation: incarnation, configuration: configuration, on: group))
  }
}
