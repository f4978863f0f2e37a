import EventLoops

/// The open client sessions of a broker, and the IDs and producer names that it issues. Thread-safe.
package final class ClientSessions: Sendable {
  private struct State {
    var sessions: [UInt64: ClientSession] = [:]
    var isStopping: Bool = false
    var producerNamePrefix: String = ""
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  /// Whether a client has come through a proxy since the start.
  let hasSeenProxy: ManagedAtomic<Bool> = ManagedAtomic(false)
  package let lastIDRequests: LastIDRequests = LastIDRequests()
  private let sessionNumber: ManagedAtomic<UInt64> = ManagedAtomic(1)
  private let producerNumber: ManagedAtomic<UInt64> = ManagedAtomic(0)

  func start(producerNamePrefix: String) { state.withLockedValue { $0.producerNamePrefix = producerNamePrefix } }

  /// Returns the open sessions, which the caller must close. Any later session is closed when it opens.
  func stopAdmitting() -> [ClientSession] {
    state.withLockedValue { state in
      state.isStopping = true
      return Array(state.sessions.values)
    }
  }

  func nextSessionID() -> UInt64 { sessionNumber.loadThenWrappingIncrement(ordering: .relaxed) }

  /// A name for a producer that brought none.
  func nextProducerName() -> String {
    let prefix = state.withLockedValue { $0.producerNamePrefix }
    return "\(prefix)-\(producerNumber.loadThenWrappingIncrement(ordering: .relaxed))"
  }

  /// Connections of clients that are open.
  package var connectionCount: Int { state.withLockedValue { $0.sessions.count } }

  var openSessions: [ClientSession] { state.withLockedValue { Array($0.sessions.values) } }

  package func dismissClients() {
    for session in openSessions { session.connection.close() }
  }

  /// Checks every client anew: the doorkeeper has other settings or keys.
  package func authenticateAgain() { forEachSession { $0.authenticate() } }

  func forEachSession(_ body: @escaping @Sendable (ClientSession) -> Void) {
    for session in openSessions { session.eventLoop.execute { body(session) } }
  }

  /// Reads each session on its loop.
  func collect<Value: Sendable>(_ read: @escaping @Sendable (ClientSession) -> [Value]) async -> [Value] {
    await openSessions.flatMap(on: \.eventLoop, read)
  }

  func sessionOpened(_ session: ClientSession) {
    let isStopping = state.withLockedValue { state in
      state.sessions[session.id] = session
      return state.isStopping
    }
    if isStopping { session.connection.close() }
  }

  func sessionClosed(_ session: ClientSession) {
    state.withLockedValue { $0.sessions[session.id] = nil }
  }
}
