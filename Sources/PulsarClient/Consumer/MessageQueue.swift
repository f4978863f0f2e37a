import EventLoops
import Queues

/// The messages of all partitions of a consumer that wait to be received, and the tasks that wait for messages.
final class MessageQueue: Sendable {
  /// What is left of the messages that came together; never none.
  private struct Item {
    var partition: Int
    var epoch: UInt64
    var messages: Deque<ReceivedMessage>
  }

  private struct Waiter {
    var id: UInt64
    var continuation: CheckedContinuation<ReceivedMessage?, any Error>
  }

  private struct State {
    var items: Deque<Item> = []
    var waiters: Deque<Waiter> = []
    var permits: [PermitCounter]
    var lastTaken: [MessageID?]
    var failure: PulsarClientError?
    var nextWaiter: UInt64 = 0
    var cancelled: Set<UInt64> = []

    mutating func take() -> (message: ReceivedMessage, partition: Int, grant: Int?)? {
      var taken: [ReceivedMessage] = []
      return take(atMost: 1, into: &taken).map { (taken[0], $0.partition, $0.grant) }
    }

    /// Moves messages that came together; a copy would count references for each.
    mutating func take(atMost count: Int, into taken: inout [ReceivedMessage]) -> (partition: Int, grant: Int?)? {
      guard var item = items.popFirst() else { return nil }
      let (partition, count) = (item.partition, min(count, item.messages.count))
      taken.reserveCapacity(taken.count + count)
      for _ in 0..<count { taken.append(item.messages.removeFirst()) }
      lastTaken[partition] = taken.last?.id
      if !item.messages.isEmpty { items.prepend(item) }
      return (partition, permits[partition].free(count, epoch: item.epoch))
    }
  }

  private let state: NIOLockedValueBox<State>
  /// Called with permits that a partition is to grant; any thread.
  private let onPermits: @Sendable (_ partition: Int, _ permits: Int) -> Void

  private let capacity: Int

  init(partitions: Int, capacity: Int, onPermits: @escaping @Sendable (Int, Int) -> Void) {
    state = NIOLockedValueBox(
      State(
        permits: Array(repeating: PermitCounter(capacity: capacity), count: partitions),
        lastTaken: Array(repeating: nil, count: partitions)))
    self.capacity = capacity
    self.onPermits = onPermits
  }

  /// Makes room for another partition, whose number is the next one.
  func addPartition() {
    state.withLockedValue { state in
      state.permits.append(PermitCounter(capacity: capacity))
      state.lastTaken.append(nil)
    }
  }

  // MARK: - From partitions

  /// Forgets what waits of a partition, and begins anew.
  ///
  /// - Returns: the epoch of what is offered from now on, permits to grant, and the last message that was taken.
  func reopen(_ partition: Int) -> (epoch: UInt64, permits: Int, lastTaken: MessageID?) {
    state.withLockedValue { state in
      state.items.removeAll { $0.partition == partition }
      let permits = state.permits[partition].opened()
      return (state.permits[partition].epoch, permits, state.lastTaken[partition])
    }
  }

  /// Forgets what waits of a partition while the consumer stays open; the permits are given back.
  func drop(_ partition: Int) {
    let grant = state.withLockedValue { state -> Int? in
      let count = state.items.reduce(0) { $0 + ($1.partition == partition ? $1.messages.count : 0) }
      state.items.removeAll { $0.partition == partition }
      return state.permits[partition].free(count, epoch: state.permits[partition].epoch)
    }
    if let grant { onPermits(partition, grant) }
  }

  func forgetLastTaken(_ partition: Int) {
    state.withLockedValue { $0.lastTaken[partition] = nil }
  }

  func lastTaken(_ partition: Int) -> MessageID? {
    state.withLockedValue { $0.lastTaken[partition] }
  }

  /// Takes the messages over; `dropped` counts those that the broker sent and that are not among them.
  func offer(_ messages: inout Deque<ReceivedMessage>, dropped: Int, partition: Int, epoch: UInt64) {
    guard !messages.isEmpty || dropped > 0 else { return }
    var ready: [(CheckedContinuation<ReceivedMessage?, any Error>, ReceivedMessage)] = []
    let grant = state.withLockedValue { state -> Int? in
      guard epoch == state.permits[partition].epoch else { return nil }
      var grant = dropped > 0 ? state.permits[partition].free(dropped, epoch: epoch) : nil
      if !messages.isEmpty { state.items.append(Item(partition: partition, epoch: epoch, messages: messages)) }
      messages = []
      // Tasks wait only while nothing is there: what they get is of this partition.
      while !state.waiters.isEmpty, let (message, _, more) = state.take() {
        if let more { grant = (grant ?? 0) + more }
        ready.append((state.waiters.removeFirst().continuation, message))
      }
      return grant
    }
    for (continuation, message) in ready { continuation.resume(returning: message) }
    if let grant { onPermits(partition, grant) }
  }

  /// Ends it: waiting tasks fail, and so does every later wait once the queue is empty.
  func fail(_ error: PulsarClientError) {
    let waiters = state.withLockedValue { state in
      if state.failure == nil { state.failure = error }
      if error == .closed { state.items.removeAll() }
      defer { state.waiters.removeAll() }
      return state.waiters
    }
    for waiter in waiters { waiter.continuation.resume(throwing: error) }
  }

  // MARK: - From receivers

  var isEmpty: Bool { state.withLockedValue { $0.items.isEmpty } }

  /// What is there, up to a number; does not wait.
  func takeAvailable(atMost count: Int) -> [ReceivedMessage] {
    var grants: [(Int, Int)] = []
    let messages = state.withLockedValue { state in
      var messages: [ReceivedMessage] = []
      while messages.count < count, let (partition, grant) = state.take(atMost: count - messages.count, into: &messages)
      {
        if let grant { grants.append((partition, grant)) }
      }
      return messages
    }
    for (partition, grant) in grants { onPermits(partition, grant) }
    return messages
  }

  /// The next message; `nil` if none came in time.
  func next(timeout: TimeAmount?, on loop: any EventLoop) async throws -> ReceivedMessage? {
    if let message = takeAvailable(atMost: 1).first { return message }
    if let timeout, timeout <= .zero { return nil }
    let id = state.withLockedValue { state in
      state.nextWaiter += 1
      return state.nextWaiter
    }
    return try await withTaskCancellationHandler {
      var timer: Scheduled<Void>?
      defer { timer?.cancel() }
      return try await withCheckedThrowingContinuation { continuation in
        wait(id, continuation)
        timer = timeout.map { timeout in loop.scheduleTask(in: timeout) { self.expire(id) } }
      }
    } onCancel: {
      cancel(id)
    }
  }

  private func wait(_ id: UInt64, _ continuation: CheckedContinuation<ReceivedMessage?, any Error>) {
    enum Decision {
      case wait
      case message(ReceivedMessage, Int, Int?)
      case fail(any Error)
    }
    let decision = state.withLockedValue { state -> Decision in
      if state.cancelled.remove(id) != nil { return .fail(CancellationError()) }
      if let (message, partition, grant) = state.take() { return .message(message, partition, grant) }
      if let failure = state.failure { return .fail(failure) }
      state.waiters.append(Waiter(id: id, continuation: continuation))
      return .wait
    }
    switch decision {
    case .wait: break
    case .fail(let error): continuation.resume(throwing: error)
    case .message(let message, let partition, let grant):
      continuation.resume(returning: message)
      if let grant { onPermits(partition, grant) }
    }
  }

  private func expire(_ id: UInt64) {
    remove(id)?.resume(returning: nil)
  }

  private func cancel(_ id: UInt64) {
    let continuation = state.withLockedValue { state -> CheckedContinuation<ReceivedMessage?, any Error>? in
      if let index = state.waiters.firstIndex(where: { $0.id == id }) {
        return state.waiters.remove(at: index).continuation
      }
      state.cancelled.insert(id)
      return nil
    }
    continuation?.resume(throwing: CancellationError())
  }

  private func remove(_ id: UInt64) -> CheckedContinuation<ReceivedMessage?, any Error>? {
    state.withLockedValue { state in
      guard let index = state.waiters.firstIndex(where: { $0.id == id }) else { return nil }
      return state.waiters.remove(at: index).continuation
    }
  }
}
