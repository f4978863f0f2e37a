import EventLoops

/// Routes that are made for the first request: hundreds of them would take a core from the first clients of a broker.
final class LazyRoutes: Sendable {
  typealias Table = EventLoopFuture<RouteTable<Route>>

  private let make: @Sendable () -> Table
  private let table = NIOLockedValueBox<Table?>(nil)

  /// - Parameter make: begins to make them, and returns at once.
  init(_ make: @escaping @Sendable () -> Table) { self.make = make }

  func get() async throws -> RouteTable<Route> {
    try await table.withLockedValue { table in
      let begun = table ?? make()
      table = begun
      return begun
    }.get()
  }
}
