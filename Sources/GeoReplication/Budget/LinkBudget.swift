import Catalog
import EventLoops
import PulsarClient

/// Drives the ``BudgetState`` of one link for streams on all event loops. Thread-safe.
final class LinkBudget: Sendable {
  /// The state that all streams of one connection share. Confined to the connection's loop.
  final class ConnectionState: @unchecked Sendable {
    var order: ReceiptOrder = ReceiptOrder()
    let gate: BacklogGate

    init(on eventLoop: any EventLoop) { gate = BacklogGate(on: eventLoop) }
  }

  private struct Shared {
    var state: BudgetState
    var shares: [BudgetState.StreamID: BudgetShare] = [:]
    var connections: [ObjectIdentifier: ConnectionState] = [:]
    var groupIDs: [NamespaceName: Int] = [:]
    var groups: [Int: (namespace: NamespaceName, streams: Int)] = [:]
    var unusedGroupIDs: [Int] = []

    mutating func addStream(in namespace: NamespaceName) -> BudgetState.StreamID {
      let group: Int = groupIDs[namespace] ?? unusedGroupIDs.popLast() ?? groups.count
      groupIDs[namespace] = group
      groups[group, default: (namespace, 0)].streams += 1
      return state.addStream(group: group)
    }

    mutating func removeStream(_ id: BudgetState.StreamID) {
      let group: Int = state.group(of: id)
      shares[id] = nil
      state.removeStream(id)
      groups[group]?.streams -= 1
      guard let left = groups[group], left.streams == 0 else { return }
      (groups[group], groupIDs[left.namespace]) = (nil, nil)
      unusedGroupIDs.append(group)
    }
  }

  private let shared: NIOLockedValueBox<Shared>

  init(maximum: Int, queueDelay: TimeAmount) {
    shared = NIOLockedValueBox(Shared(state: BudgetState(maximum: maximum, queueDelay: queueDelay)))
  }

  /// Whether the budget keeps the connections' queues short. Streams then wait for it alone, so that it decides their order.
  var keepsQueueShort: Bool { shared.withLockedValue { $0.state.keepsQueueShort } }

  /// A stream that does not use the budget has sent live messages.
  func noteLiveTraffic(now: NIODeadline) { shared.withLockedValue { $0.state.noteLiveTraffic(now: now) } }

  /// The bytes that may be in flight on the path.
  var size: Int { shared.withLockedValue { $0.state.size } }

  /// Takes the round trip of the link's heartbeats. To be called every second or so.
  func observe(roundTrip: TimeAmount) {
    let (now, nowMs): (NIODeadline, Int64) = (.now(), WallClock.nowMs())
    update {
      $0.setWallClock(nowMs: nowMs, now: now)
      $0.observe(roundTrip: roundTrip, now: now)
    }
  }

  /// Adds a stream, which must close its share when it ends. Call it on the connection's loop.
  ///
  /// - Parameter onTurn: called on that loop when bytes are reserved for a stream that had to wait.
  func addStream(on connection: PulsarConnection, in namespace: NamespaceName, onTurn: @escaping () -> Void)
    -> BudgetShare
  {
    let key = ObjectIdentifier(connection)
    let (share, isNewConnection) = shared.withLockedValue { shared in
      let known = shared.connections[key]
      let common = known ?? ConnectionState(on: connection.eventLoop)
      let id = shared.addStream(in: namespace)
      let share = BudgetShare(id, of: self, common: common, on: connection.eventLoop, onTurn: onTurn)
      shared.connections[key] = common
      shared.shares[id] = share
      return (share, known == nil)
    }
    if isNewConnection {
      connection.closeFuture.whenComplete { [shared] _ in shared.withLockedValue { $0.connections[key] = nil } }
    }
    return share
  }

  fileprivate func removeStream(_ id: BudgetState.StreamID) {
    shared.withLockedValue { $0.removeStream(id) }
    // Grants the bytes that it held.
    update { _ in }
  }

  /// Applies an event, and wakes the streams that it makes room for.
  fileprivate func update<Value>(_ event: (inout BudgetState) -> Value) -> Value {
    var granted: [BudgetShare] = []
    let value = shared.withLockedValue { shared in
      let value = event(&shared.state)
      while let id = shared.state.grantNext() {
        if let share = shared.shares[id] { granted.append(share) }
      }
      return value
    }
    for share in granted { share.wake() }
    return value
  }
}

/// One stream's access to the budget of its link. Confined to the stream's loop.
final class BudgetShare: @unchecked Sendable {
  private enum Phase {
    case idle, waiting
    /// Bytes are reserved, and the stream has not collected them yet.
    case woken
    /// Bytes are reserved, and the stream waits for a later turn of its loop.
    case deferred
    case resumed
    case reading(since: NIODeadline, bytes: Int)
    case closed
  }

  /// Allows for the error in the log's estimate of a backlog, so that a short one is read at once.
  private static let backlogSlack: Int = 1024
  private static let quickRead: TimeAmount = .milliseconds(10)

  private let id: BudgetState.StreamID
  private let budget: LinkBudget
  private let common: LinkBudget.ConnectionState
  private let eventLoop: any EventLoop
  private let onTurn: () -> Void
  private var phase: Phase = .idle
  /// The size of the last entry that filled a read by itself, and whether that entry is still to be sent.
  private var largeEntry: (bytes: Int, isNext: Bool) = (0, false)
  private var readsQuickly: Bool = false
  /// Whether the budget may be keeping bytes free for the stream's next turn.
  private var isExpectedBack: Bool = false
  /// Whether the stream had to wait for its current turn, so that its next turn may be a long time away.
  private(set) var hasWaited: Bool = false

  fileprivate init(
    _ id: BudgetState.StreamID, of budget: LinkBudget, common: LinkBudget.ConnectionState, on eventLoop: any EventLoop,
    onTurn: @escaping () -> Void
  ) {
    self.id = id
    self.budget = budget
    self.common = common
    self.eventLoop = eventLoop
    self.onTurn = onTurn
  }

  /// The bytes that may be read; nil if the stream has to wait.
  func reserve(backlog: Int, weight: Int) -> Int? {
    switch phase {
    case .waiting, .deferred, .reading, .closed: return nil
    case .resumed: break
    case .idle: hasWaited = false
    case .woken: hasWaited = true
    }
    let now = NIODeadline.now()
    let entry = largeEntry.isNext ? largeEntry.bytes : min(largeEntry.bytes, backlog)
    let demand = BudgetState.Demand(
      backlog: max(backlog + Self.backlogSlack, entry), entry: entry, weight: weight, readsQuickly: readsQuickly)
    switch budget.update({ $0.reserve(demand, for: id, now: now) }) {
    case .granted(let bytes):
      guard bytes >= demand.backlog || common.gate.admit(bytes) else {
        phase = .deferred
        common.gate.wait { [self] in resume() }
        return nil
      }
      isExpectedBack = bytes < demand.backlog || hasWaited
      phase = .reading(since: now, bytes: bytes)
      return bytes
    case .queued: phase = .waiting
    case .refused: phase = .idle
    }
    return nil
  }

  /// Whether the result of a read may be sent. A read returns its first entry whatever its size; if that does not fit, the
  /// stream reads it again with a reservation of the right size.
  func admits(entries: Int, bytes: Int) -> Bool {
    guard case .reading(_, let reserved) = phase else { return false }
    largeEntry = (entries == 1 ? bytes : 0, false)
    if bytes <= reserved || budget.update({ $0.extend(to: bytes, for: id) }) { return true }
    (phase, largeEntry) = (.idle, (bytes, true))
    return false
  }

  /// Ends a read, of which `bytes` were sent.
  func sent(_ bytes: Int, now: NIODeadline) {
    guard case .reading(let since, _) = phase else { return }
    readsQuickly = now - since <= Self.quickRead
    phase = .idle
    budget.update { $0.sent(bytes, by: id, now: now) }
  }

  /// The stream cannot use a turn at the moment. A read in progress keeps its reservation.
  func withdraw() {
    switch phase {
    case .reading, .closed: return
    case .idle where !isExpectedBack: return
    case .idle, .waiting, .woken, .deferred, .resumed:
      (phase, isExpectedBack) = (.idle, false)
      budget.update { $0.withdraw(id) }
    }
  }

  /// - Parameter sentAt: when the oldest of the acknowledged entries was sent.
  func acknowledged(_ bytes: Int, sentAt: NIODeadline, now: NIODeadline) {
    if case .closed = phase { return }
    common.order.acknowledged(sentAt: sentAt, now: now)
    budget.update { $0.acknowledged(bytes, of: id, sentAt: sentAt, now: now) }
  }

  /// Lets other streams use this one's part of the path if its read or its entries are stuck. To be called every second or so.
  ///
  /// - Parameter connectionProgress: when the remote last showed that it is reading from the connection.
  /// - Returns: when the queue ahead of the oldest entry in flight last moved, if that entry is still queued.
  func review(oldestSentAt: NIODeadline?, connectionProgress: NIODeadline, now: NIODeadline) -> NIODeadline? {
    var readSince: NIODeadline?
    switch phase {
    case .closed: return nil
    case .reading(let since, _): readSince = since
    case .idle, .waiting, .woken, .deferred, .resumed: if oldestSentAt == nil { return nil }
    }
    common.order.progressed(at: connectionProgress)
    let order = common.order
    let (horizon, isOverdue) = budget.update { state in
      let horizon = state.horizon
      let isOverdue =
        oldestSentAt.map { order.isOverdue(sentAt: $0, horizon: horizon, now: now) }
        ?? (now - (readSince ?? now) > horizon)
      if isOverdue { state.markOverdue(id) }
      return (horizon, isOverdue)
    }
    // It has lost its place in the queue.
    if isOverdue { withdraw() }
    return oldestSentAt.flatMap { order.queueProgress(sentAt: $0, horizon: horizon) }
  }

  /// Releases everything that the stream holds.
  func close() {
    if case .closed = phase { return }
    phase = .closed
    budget.removeStream(id)
  }

  private func resume() {
    guard case .deferred = phase else { return }
    phase = .resumed
    onTurn()
  }

  /// Can be called from any thread.
  fileprivate func wake() {
    eventLoop.execute { [self] in
      guard case .waiting = phase else { return }
      phase = .woken
      onTurn()
    }
  }
}
