import EventLoops
import PulsarWire

/// A client's connections to the transaction coordinators, made at their first use and again after a failure. Thread-safe.
final class CoordinatorConnections: Sendable {
  private static let topic: String = "persistent://pulsar/system/transaction_coordinator_assign"

  private struct State {
    var count: Int = 0
    var turn: Int = 0
    var loop: (any EventLoop)?
    var connections: [UInt64: EventLoopFuture<PulsarConnection>] = [:]
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  func loop(of client: PulsarClient) -> any EventLoop {
    state.withLockedValue { state in
      let loop: any EventLoop = state.loop ?? client.group.next()
      state.loop = loop
      return loop
    }
  }

  /// The coordinators take turns.
  func open(timeout: TimeAmount, for client: PulsarClient) async throws -> TransactionID {
    var count: Int = state.withLockedValue { $0.count }
    if count == 0 { count = try await client.partitions(of: Self.topic) }
    guard count > 0 else {
      throw PulsarClientError.broker(
        .notAllowedError, "Transactions are not enabled: set transactionCoordinatorEnabled=true on the brokers")
    }
    let coordinator: Int = state.withLockedValue { state in
      (state.count, state.turn) = (count, (state.turn + 1) % count)
      return state.turn
    }
    let timeoutMs: UInt64 = UInt64(timeout.nanoseconds / 1_000_000)
    let command: TransactionCommand = .open(coordinator: UInt64(coordinator), timeoutMs: timeoutMs)
    let id: TransactionID = try await request(command, "opening a transaction", for: client)
    guard id.coordinator == 0, id.number == 0 else { return id }
    // Apache Pulsar's first ID would be sent as no transaction at all.
    return try await request(command, "opening a transaction", for: client)
  }

  /// Throws only a ``TransactionFailure``.
  /// - Parameter isRepeated: whether an earlier commit may have reached the coordinator.
  func commit(_ id: TransactionID, isRepeated: Bool, for client: PulsarClient) async throws {
    let attempts: NIOLockedValueBox<(count: Int, keepsOutcomes: Bool)> = NIOLockedValueBox((isRepeated ? 1 : 0, false))
    do {
      try await request(.end(id, commits: true), "committing transaction \(id)", for: client) { connection in
        attempts.withLockedValue { $0 = ($0.count + 1, connection.server.serverVersion.hasPrefix("Meridian")) }
      }
    } catch {
      // Apache Pulsar forgets a committed transaction at once, and then answers as for an aborted one.
      if case PulsarClientError.broker(let code, let message) = error,
        code == .transactionNotFound || code == .invalidTxnStatus,
        attempts.withLockedValue({ $0.count == 1 || $0.keepsOutcomes })
      {
        throw TransactionFailure.aborted(id, reason: message)
      }
      throw TransactionFailure.outcomeUnknown(id, reason: "\(error)")
    }
  }

  /// Repeats the request over reconnects, for as long as an operation may take. Returns the ID in the response.
  @discardableResult
  func request(
    _ command: TransactionCommand, _ what: String, for client: PulsarClient,
    willSend: @escaping @Sendable (PulsarConnection) -> Void = { _ in }
  ) async throws -> TransactionID {
    let coordinator: UInt64 = command.id.coordinator
    return try await client.retrying(what, on: loop(of: client)) { loop in
      self.connection(to: coordinator, for: client, on: loop).flatMap { connection in
        willSend(connection)
        return Self.send(command, on: connection, timeout: client.configuration.operationTimeout)
      }.flatMapErrorThrowing { error in
        // The next attempt looks the coordinator up again.
        if (error as? PulsarClientError)?.isRetryable == true {
          self.state.withLockedValue { $0.connections[coordinator] = nil }
        }
        throw error
      }
    }
  }

  private func connection(to coordinator: UInt64, for client: PulsarClient, on loop: any EventLoop)
    -> EventLoopFuture<PulsarConnection>
  {
    if let known = state.withLockedValue({ $0.connections[coordinator] }) { return known }
    let new: EventLoopFuture<PulsarConnection> = client.connectionToOwner(
      of: "\(Self.topic)-partition-\(coordinator)", migratedTo: nil, on: loop, slot: 0
    ).flatMap { connection in
      Self.send(.connect(coordinator: coordinator), on: connection, timeout: client.configuration.operationTimeout)
        .map { _ in connection }
    }
    state.withLockedValue { $0.connections[coordinator] = new }
    new.whenFailure { _ in self.state.withLockedValue { $0.connections[coordinator] = nil } }
    return new
  }

  private static func send(_ command: TransactionCommand, on connection: PulsarConnection, timeout: TimeAmount)
    -> EventLoopFuture<TransactionID>
  {
    let (requestID, request): (UInt64, ProtoBaseCommand)
    do {
      requestID = connection.makeID()
      request = try command.request(id: requestID)
    } catch {
      return connection.eventLoop.makeFailedFuture(PulsarClientError.invalidConfiguration("\(error)"))
    }
    return connection.request(request, id: requestID, timeout: timeout).flatMapThrowing { answer in
      if let response = answer.transactionResponse {
        guard !response.hasError else { throw PulsarClientError.broker(response.error, response.message) }
        return TransactionID(coordinator: response.txnidMostBits, number: response.txnidLeastBits)
      }
      guard case .connect = command, answer.type == .tcClientConnectResponse else {
        throw PulsarClientError.corrupt("\(connection.address) answered \(request.type) with \(answer.type)")
      }
      let response: ProtoCommandTcClientConnectResponse = answer.tcClientConnectResponse
      guard !response.hasError else { throw PulsarClientError.broker(response.error, response.message) }
      return command.id
    }
  }
}
