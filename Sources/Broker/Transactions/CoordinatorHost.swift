import Catalog
import EventLoops
import PulsarWire
import Telemetry
import Transactions

/// Runs one coordinator from its load until it stops, and performs the actions of its state. Its calls are thread-safe, and
/// the rest is confined to its loop. All that arrives in one turn shares an append.
///
/// Another broker may have taken the log over unnoticed. This one would then take that broker's transactions for unknown,
/// and abort them. So whatever may depend on not knowing an ID waits for a write that began after the question arrived.
final class CoordinatorHost: @unchecked Sendable {
  private typealias Continuation = CheckedContinuation<CoordinatorOutput, any Error>

  private struct Waiter {
    let continuation: Continuation
    var id: TransactionID?
    /// The write after which a successful answer may be given, and the same for a refusal.
    var successNeeds: UInt64 = 0
    var refusalNeeds: UInt64 = 0
  }

  private let number: Int
  private let loop: any EventLoop
  private let journal: CoordinatorJournal
  private let errands: CoordinatorErrands
  private let logger: Logger
  private let onStop: @Sendable (_ closing: Task<Void, Never>) -> Void
  private let mailbox: NIOLockedValueBox<[@Sendable () -> Void]> = NIOLockedValueBox([])

  private var state: CoordinatorState
  private var waiters: [UInt64: Waiter] = [:]
  private var lastWaiter: UInt64 = 0
  private var records: [CoordinatorRecord] = []
  private var afterWrite: [() -> Void] = []
  private var orders: [AddressedOrder] = []
  private var delays: OrderDelays = OrderDelays()
  /// Arrival checks take as long as replication lags.
  private var checks: [ArrivalCheck: Task<Void, Never>] = [:]
  private var writesBegun: UInt64 = 0
  private var writesConfirmed: UInt64 = 0
  private var ticker: Scheduled<Void>?
  private var isTickDue: Bool = false
  private var stopReason: BrokerError?

  /// On `loop`.
  init(
    _ number: Int, state: CoordinatorState, journal: CoordinatorJournal, errands: CoordinatorErrands,
    on loop: any EventLoop, logger: Logger, onStop: @escaping @Sendable (_ closing: Task<Void, Never>) -> Void
  ) {
    (self.number, self.state, self.journal, self.errands) = (number, state, journal, errands)
    (self.loop, self.logger, self.onStop) = (loop, logger, onStop)
    journal.onFailure = { [weak self] error in
      logger.warning(
        "stopping transaction coordinator after an error", metadata: ["coordinator": "\(number)", "reason": "\(error)"])
      self?.halt(.notReady("Transaction coordinator \(number) has stopped, so try again: \(error)"))
    }
  }

  func submit(_ input: CoordinatorInput) async throws -> CoordinatorOutput {
    try await withCheckedThrowingContinuation { continuation in post { self.accept(input, continuation) } }
  }

  func tick() { post { self.isTickDue = true } }

  /// Lets the writes that are in progress finish, and fails the requests that wait.
  func stop(_ reason: BrokerError) {
    post {
      self.flush()
      self.halt(reason)
    }
  }

  private func post(_ work: @escaping @Sendable () -> Void) {
    let isFirst: Bool = mailbox.withLockedValue {
      $0.append(work)
      return $0.count == 1
    }
    guard isFirst else { return }
    loop.execute { [self] in
      for work in mailbox.withLockedValue({ exchange(&$0, with: []) }) { work() }
      flush()
    }
  }

  // MARK: Events

  private func accept(_ input: CoordinatorInput, _ continuation: Continuation) {
    if let stopReason { return continuation.resume(throwing: stopReason) }
    lastWaiter += 1
    let (ticket, nextWrite): (UInt64, UInt64) = (lastWaiter, writesBegun + 1)
    var waiter: Waiter = Waiter(continuation: continuation)
    // A request's own record is normally that write, so it costs nothing.
    switch input {
    case .request(.add(let id, _), _): (waiter.id, waiter.refusalNeeds) = (id, nextWrite)
    case .request(.end(let id, _), _):
      (waiter.id, waiter.successNeeds, waiter.refusalNeeds) = (id, nextWrite, nextWrite)
    case .question: waiter.successNeeds = nextWrite
    case .abort(let id): waiter.id = id
    default: break
    }
    waiters[ticket] = waiter
    switch input {
    case .request(let request, let caller): feed(.request(ticket, request, by: caller))
    case .abort(let id): feedAfterWrite(.abort(ticket, id))
    case .question(let question): feed(.question(ticket, question))
    case .reports(let parts):
      feedAfterWrite(.reported(parts))
      afterWrite.append { self.finish(ticket, CoordinatorOutput()) }
    case .find(let id): finish(ticket, CoordinatorOutput(open: state.view(of: id), outcome: state.outcome(of: id)))
    case .view(let limit): finish(ticket, CoordinatorOutput(view: state.view(limit: max(0, limit))))
    }
  }

  private func feedAfterWrite(_ event: CoordinatorEvent) {
    if stopReason == nil { afterWrite.append { self.feed(event) } }
  }

  private func feed(_ event: CoordinatorEvent) {
    guard stopReason == nil else { return }
    for action in state.handle(event, nowMs: WallClock.nowMs(), standing: errands.standing) { perform(action) }
  }

  // MARK: Actions

  private func perform(_ action: CoordinatorAction) {
    switch action {
    case .log(let record): records.append(record)
    case .order(let topic, let order): orders.append(AddressedOrder(topic: topic, order: order))
    case .answer(let ticket, .done(let id)): finish(ticket, CoordinatorOutput(id: id))
    case .answer(let ticket, .refused(let refusal)): finish(ticket, CoordinatorOutput(refusal: refusal))
    case .answer(let ticket, .unavailable(let reason)):
      guard let waiter = waiters.removeValue(forKey: ticket) else { return }
      let delay: String? = waiter.id.flatMap { delays.reason(for: $0, nowMs: WallClock.nowMs()) }
      waiter.continuation.resume(throwing: BrokerError.notReady(delay.map { "\(reason). \($0)" } ?? reason))
    case .respond(let ticket, let answer): finish(ticket, CoordinatorOutput(answer: answer))
    case .ask(let call):
      // In a rolling upgrade or a rollback, a broker without transactions may answer for the region.
      let open: CoordinatorView.Open? =
        if case .end(let id, true, _) = call.question.body { state.view(of: id) } else { nil }
      let mayBeThere: Bool = open.map { $0.status != .open || !$0.topics.isEmpty } ?? false
      run { .answered(call, await $0.ask(call, mayBeThere: mayBeThere)) }
    case .survey(let survey): run { [number] in .surveyed(survey, await $0.parts(for: survey, of: number)) }
    case .checkArrival(let check): checks[check] = run { .checked(check, await $0.result(of: check)) }
    case .listNamespaces: run { .listed($0.namespacesWithHome()) }
    }
  }

  @discardableResult
  private func run(_ errand: @escaping @Sendable (CoordinatorErrands) async -> CoordinatorEvent) -> Task<Void, Never> {
    Task(on: loop) {
      let event: CoordinatorEvent = await errand(self.errands)
      self.post {
        if case .checked(let check, _) = event { self.checks[check] = nil }
        if case .surveyed = event { self.feedAfterWrite(event) } else { self.feed(event) }
      }
    }
  }

  private func take(_ reply: ParticipantReply, to sent: AddressedOrder) {
    if case .retry(let reason) = reply, delays.note(reason, of: sent.order.id, in: sent.topic, nowMs: WallClock.nowMs())
    {
      logger.warning(
        "transaction is waiting for a topic",
        metadata: ["transaction": "\(sent.order.id)", "topic": "\(sent.topic)", "reason": "\(reason)"])
    }
    feed(.replied(sent.topic, sent.order, reply))
  }

  private func finish(_ ticket: UInt64, _ output: CoordinatorOutput) {
    guard let waiter = waiters[ticket] else { return }
    guard writesConfirmed >= (output.refusal == nil ? waiter.successNeeds : waiter.refusalNeeds) else {
      return afterWrite.append { self.finish(ticket, output) }
    }
    waiters[ticket] = nil
    waiter.continuation.resume(returning: output)
  }

  /// Ends a turn.
  private func flush() {
    if exchange(&isTickDue, with: false) { feed(.tick) }
    if stopReason == nil, !records.isEmpty || !afterWrite.isEmpty { write() }
    guard stopReason == nil else { return }
    if !orders.isEmpty {
      errands.participants.send(exchange(&orders, with: []), on: loop) { sent, reply in
        self.post { self.take(reply, to: sent) }
      }
    }
    guard ticker == nil, state.needsTicks else { return }
    ticker = loop.scheduleTask(in: .milliseconds(CoordinatorSettings.tickMs)) { [self] in
      ticker = nil
      tick()
    }
  }

  private func write() {
    let batch: [CoordinatorRecord] = exchange(&records, with: [])
    let followers: [() -> Void] = exchange(&afterWrite, with: [])
    writesBegun += 1
    journal.append(CoordinatorLog.entries(of: batch)) { [self, count = batch.count] in
      writesConfirmed += 1
      if count > 0 { feed(.logged(count: count)) }
      for follow in followers { follow() }
      flush()
    }
    if journal.needsCheckpoint { journal.checkpoint(CoordinatorLog.entries(of: state.checkpoint())) }
  }

  private func halt(_ reason: BrokerError) {
    guard stopReason == nil else { return }
    stopReason = reason
    ticker.take()?.cancel()
    for (_, check) in exchange(&checks, with: [:]) { check.cancel() }
    (records, afterWrite, orders) = ([], [], [])
    // First, so that a request that is repeated at once finds the next host.
    onStop(Task(on: loop) { [journal] in await journal.close() })
    for (_, waiter) in exchange(&waiters, with: [:]).sorted(by: { $0.key < $1.key }) {
      waiter.continuation.resume(throwing: reason)
    }
  }
}
