import EventLoops
import PulsarWire
import Telemetry

/// Messages and acknowledgements that take effect together or not at all; made by
/// ``PulsarClient/withTransaction(timeout:isolation:_:)``.
///
/// Several tasks may use it at once. If one of its operations fails, it is aborted even if the error is caught.
public final class Transaction: Sendable {
  private enum Participant: Hashable {
    case topic(String)
    case subscription(TransactionCommand.Subscription)
  }

  private struct State {
    var enrolments: [Participant: Task<TransactionID, any Error>] = [:]
    var acknowledgements: [TransactionAcknowledgement] = []
    var failure: String?
    var running: Int = 0
    var hasEnded: Bool = false
    var whenIdle: CheckedContinuation<Void, Never>?
  }

  /// Names it in the admin API, and for ``PulsarClient/commitTransaction(_:)``.
  public let id: TransactionID
  private let client: PulsarClient
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  fileprivate init(id: TransactionID, client: PulsarClient) { (self.id, self.client) = (id, client) }

  /// Runs a send or an acknowledgement. The end waits for it, and its failure prevents the commit.
  func perform<Value>(_ operation: () async throws -> Value) async throws -> Value {
    try state.withLockedValue { state in
      guard !state.hasEnded else { throw TransactionFailure.ended(id) }
      state.running += 1
    }
    defer {
      state.withLockedValue { state in
        state.running -= 1
        return state.running == 0 ? state.whenIdle.take() : nil
      }?.resume()
    }
    do {
      try Task.checkCancellation()
      return try await operation()
    } catch {
      state.withLockedValue { $0.failure = $0.failure ?? "\(error)" }
      throw error
    }
  }

  /// Returns when the transaction may send to these topics.
  func add(topics: [String]) async throws {
    try await add(topics.map(Participant.topic)) { new in .addTopics(id, new.map { topics[$0] }) }
  }

  /// Returns when the transaction may acknowledge in these subscriptions.
  func add(subscriptions: [TransactionCommand.Subscription]) async throws {
    try await add(subscriptions.map(Participant.subscription)) { new in
      .addSubscriptions(id, new.map { subscriptions[$0] })
    }
  }

  /// - Parameter command: the one request for the participants at these indexes, which are new.
  private func add(_ participants: [Participant], command: ([Int]) -> TransactionCommand) async throws {
    let loop: any EventLoop = client.coordinators.loop(of: client)
    let enrolments: [Task<TransactionID, any Error>] = state.withLockedValue { state in
      let new: [Int] = participants.indices.filter { state.enrolments[participants[$0]] == nil }
      if !new.isEmpty {
        let request: TransactionCommand = command(new)
        let task: Task<TransactionID, any Error> = Task(on: loop) { [client, id] in
          try await client.coordinators.request(request, "adding to transaction \(id)", for: client)
        }
        for index in new { state.enrolments[participants[index]] = task }
      }
      return participants.compactMap { state.enrolments[$0] }
    }
    for enrolment in enrolments { _ = try await enrolment.value }
  }

  /// Its consumer learns the outcome.
  func note(_ acknowledgement: TransactionAcknowledgement) {
    state.withLockedValue { $0.acknowledgements.append(acknowledgement) }
  }

  /// Runs in a task of its own, so that a cancelled caller still ends the transaction.
  fileprivate func end(commits: Bool) async throws {
    let task: Task<Void, any Error> = Task(on: client.coordinators.loop(of: client)) {
      await self.waitForOperations()
      let failure: String? = self.state.withLockedValue { $0.failure }
      guard commits, failure == nil else {
        await self.abort()
        if commits, let failure { throw TransactionFailure.aborted(self.id, reason: failure) }
        return
      }
      try await self.commit()
    }
    try await task.value
  }

  private func waitForOperations() async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      let isIdle: Bool = state.withLockedValue { state in
        state.hasEnded = true
        if state.running > 0 { state.whenIdle = continuation }
        return state.running == 0
      }
      if isIdle { continuation.resume() }
    }
  }

  private func commit() async throws {
    do {
      try await client.coordinators.commit(id, isRepeated: false, for: client)
    } catch {
      await settle(isCommitted: false)
      throw error
    }
    await settle(isCommitted: true)
  }

  private func abort() async {
    do {
      try await client.coordinators.request(.end(id, commits: false), "aborting transaction \(id)", for: client)
    } catch {
      client.logger.debug("failed to abort transaction \(id), which will time out: \(error)")
    }
    await settle(isCommitted: false)
  }

  private func settle(isCommitted: Bool) async {
    let acknowledgements: [TransactionAcknowledgement] = state.withLockedValue {
      exchange(&$0.acknowledgements, with: [])
    }
    await TransactionAcknowledgement.settle(acknowledgements, isCommitted: isCommitted)
  }
}

extension PulsarClient {
  /// Runs `body` in a transaction. It commits when `body` returns, and aborts when `body` throws or the task is cancelled.
  ///
  /// ```swift
  /// let order = try await orders.receive()
  /// try await client.withTransaction { transaction in
  ///   try await invoices.send(Message(order.payload), in: transaction)
  ///   try await orders.acknowledge(order, in: transaction)
  /// }
  /// ```
  ///
  /// The brokers need `transactionCoordinatorEnabled=true`. After an abort, the messages that it has acknowledged are delivered
  /// again. One that `body` has not acknowledged before it throws needs a negative acknowledgement, as usual.
  ///
  /// - Parameters:
  ///   - timeout: the time after which the coordinator aborts it. Until it ends, the consumers of its topics get no later messages.
  ///   - isolation: the actor on which `body` runs.
  ///   - body: sends and acknowledges in the transaction.
  /// - Throws: the error of `body`; ``TransactionFailure`` if the commit fails or its outcome is unknown; ``PulsarClientError`` if
  ///   no transaction can be opened.
  @discardableResult
  public func withTransaction<Value>(
    timeout: TimeAmount = .seconds(60), isolation: isolated (any Actor)? = #isolation,
    _ body: (Transaction) async throws -> Value
  ) async throws -> Value {
    guard timeout >= .milliseconds(1) else {
      throw PulsarClientError.invalidConfiguration("the timeout of a transaction must be at least 1 ms")
    }
    try Task.checkCancellation()
    let id: TransactionID = try await coordinators.open(timeout: timeout, for: self)
    let transaction: Transaction = Transaction(id: id, client: self)
    let value: Value
    do {
      value = try await body(transaction)
      try Task.checkCancellation()
    } catch {
      try await transaction.end(commits: false)
      throw error
    }
    try await transaction.end(commits: true)
    return value
  }

  /// Repeats a commit that has ended with ``TransactionFailure/outcomeUnknown(_:reason:)``. Any client of the same role can do so,
  /// for a day after the transaction has ended.
  ///
  /// - Throws: ``TransactionFailure`` unless the transaction is committed.
  public func commitTransaction(_ id: TransactionID) async throws {
    try await coordinators.commit(id, isRepeated: true, for: self)
  }
}
