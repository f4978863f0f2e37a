import EventLoops

/// The one queue before a broker's bookies. It drives a ``StorageSchedule`` for all event loops. Thread-safe.
///
/// Fences, recovery, cursor saves and the records of transactions do not pass through it, so they never wait.
package final class StorageQueue: Sendable {
  /// Within a tenant, each kind of work of each namespace gets an equal part of the window. Their costs are their weights.
  package enum Work: Int, CaseIterable, Sendable {
    case publish, replication, read, offload

    fileprivate var isWrite: Bool { self == .publish || self == .replication }

    fileprivate func cost(bytes: Int) -> Int {
      switch self {
      case .publish: 2048 + bytes
      case .replication: 2048 + bytes / 4
      // A large read must not leave the other bookies idle.
      case .read: 2048 + min(bytes, 2 * StorageQueue.turnBytes) / 4
      case .offload: 2048 + min(bytes, StorageQueue.turnBytes)
      }
    }
  }

  /// A request in the window. It must be passed to ``Share/finish(_:wasServed:)``.
  package struct Ticket: Sendable {
    fileprivate let id: StorageSchedule.Ticket
    fileprivate let work: Work
    fileprivate let bytes: Int
  }

  /// What has happened since the last call of ``takeUsage()``.
  package struct Usage: Sendable {
    /// By tenant.
    package var bytes: [String: (written: Int, read: Int)] = [:]
    /// The time during which requests were waiting.
    package var saturated: TimeAmount = .zero
    /// How many requests had waited, and how long their loops then took to start them.
    package var starts: (count: Int, delay: TimeAmount) = (0, .zero)
  }

  /// One namespace's access to the queue.
  package final class Share: @unchecked Sendable {
    package let queue: StorageQueue
    package let readMemory: MemoryBudget.Share
    private let nameHash: Int
    fileprivate let owners: [SlotOwner]
    // Guarded by the queue's lock.
    fileprivate var costInFlight: SIMD4<Int> = .zero
    fileprivate var served: (written: Int, read: Int) = (0, 0)

    fileprivate init(_ namespace: String, in queue: StorageQueue) {
      (readMemory, nameHash) = (queue.readMemory.share(of: namespace), namespace.hashValue)
      (self.queue, owners) = (queue, Work.allCases.map { SlotOwner(path: "\(namespace) \($0.rawValue)") })
    }

    /// Nil if the request must ``wait(_:bytes:on:start:)``.
    package func enter(_ work: Work, bytes: Int) -> Ticket? {
      let cost: Int = work.cost(bytes: bytes)
      return queue.update { state, now in
        let isSparse: Bool = costInFlight[work.rawValue] + cost <= StorageQueue.sparseCost
        var id: StorageSchedule.Ticket? = state.schedule.enter(cost: cost, isSparse: isSparse, now: now)
        if queue.seesAllLoad {
          let isHeavy: Bool = !isSparse || id == nil
          state.schedule.note(work == .publish ? .publish(namespace: nameHash, isHeavy: isHeavy) : .other, now: now)
        }
        if id == nil, !work.isWrite, state.guaranteedReads.busyUntil(now: now) == nil {
          state.guaranteedReads.charge(bytes, now: now)
          id = state.schedule.charge(cost: cost, now: now)
        }
        guard let id else { return nil }
        costInFlight[work.rawValue] += cost
        return Ticket(id: id, work: work, bytes: bytes)
      }
    }

    /// Calls `start` on `loop` when it is the request's turn.
    package func wait(_ work: Work, bytes: Int, on loop: any EventLoop, start: @escaping (Ticket) -> Void) {
      let cost: Int = work.cost(bytes: bytes)
      let needsTimer: Bool = queue.update { state, now in
        costInFlight[work.rawValue] += cost
        let place: StorageSchedule.Place = state.schedule.wait(cost: cost, for: owners[work.rawValue], now: now)
        state.waiters[place] = Waiter(loop: loop) { start(Ticket(id: $0, work: work, bytes: bytes)) }
        return !exchange(&state.isWatched, with: true)
      }
      if needsTimer { queue.watch(on: loop) }
    }

    package func finish(_ ticket: Ticket, wasServed: Bool = true) {
      queue.update { state, now in
        costInFlight[ticket.work.rawValue] -= ticket.work.cost(bytes: ticket.bytes)
        if wasServed { if ticket.work.isWrite { served.written += ticket.bytes } else { served.read += ticket.bytes } }
        state.schedule.finish(
          ticket.id, isWrite: wasServed ? ticket.work.isWrite : nil, now: now, nowMs: WallClock.nowMs)
      }
    }

    /// Calls `start` with the bytes that it may read, at once or when it is the read's turn.
    func read(_ work: Work, bytes: Int, on loop: any EventLoop, start: @escaping (Ticket, Int) -> Void) {
      if let ticket = enter(work, bytes: bytes) { return start(ticket, .max) }
      let most: Int = work == .read ? 2 * StorageQueue.turnBytes : StorageQueue.turnBytes
      wait(work, bytes: min(bytes, most), on: loop) { start($0, most) }
    }
  }

  private struct Waiter: @unchecked Sendable {
    let loop: any EventLoop
    let start: (StorageSchedule.Ticket) -> Void
  }

  private struct WeakShare { weak var share: Share? }

  private struct State {
    var schedule: StorageSchedule
    var guaranteedReads: BytePacer
    var waiters: [StorageSchedule.Place: Waiter] = [:]
    var shares: [String: WeakShare] = [:]
    var usage: Usage = Usage()
    var isWatched: Bool = false
  }

  /// The bytes that a producer stores in one turn.
  package static let turnBytes: Int = 256 << 10
  private static let sparseCost: Int = 64 << 10
  private static let watchInterval: TimeAmount = .milliseconds(50)

  /// The memory of entries that were read for consumers, until their sockets have taken them.
  package let readMemory: MemoryBudget
  private let seesAllLoad: Bool
  private let state: NIOLockedValueBox<State>

  /// - Parameter guaranteedReadRate: the bytes per second that are read without waiting; 0 for all.
  /// - Parameter seesAllLoad: whether no other broker uses the bookies. Otherwise, no publisher counts as alone.
  package init(maximumWindow: Int, guaranteedReadRate: Int, readMemory: MemoryBudget, seesAllLoad: Bool) {
    self.readMemory = readMemory
    self.seesAllLoad = seesAllLoad
    state = NIOLockedValueBox(
      State(
        schedule: StorageSchedule(maximum: maximumWindow),
        guaranteedReads: BytePacer(bytesPerSecond: guaranteedReadRate)))
  }

  package var windowBytes: Int { state.withLockedValue { $0.schedule.window.size } }
  package var stallTime: TimeAmount { state.withLockedValue { $0.schedule.stallTime } }
  /// Whether one namespace publishes heavily, and nothing competes with it.
  package var hasLonePublisher: Bool { state.withLockedValue { $0.schedule.contention.hasLonePublisher(at: .now()) } }
  /// The cost of all requests that wait or have not finished, including stalled ones.
  package var openCost: Int {
    state.withLockedValue { $0.shares.values.reduce(0) { $0 + ($1.share?.costInFlight.wrappedSum() ?? 0) } }
  }

  /// Entries were sent to another region. That competes with publishing even if they came from the cache.
  package func noteOutgoingReplication(now: NIODeadline) {
    if seesAllLoad { state.withLockedValue { $0.schedule.note(.other, now: now) } }
  }

  package func share(of namespace: String) -> Share {
    state.withLockedValue { state in
      let share: Share = state.shares[namespace]?.share ?? Share(namespace, in: self)
      state.shares[namespace] = WeakShare(share: share)
      return share
    }
  }

  package func takeUsage() -> Usage {
    state.withLockedValue { state in
      var usage: Usage = exchange(&state.usage, with: Usage())
      for (namespace, entry) in state.shares {
        if entry.share == nil { state.shares[namespace] = nil }
        guard let share = entry.share, share.served != (0, 0) else { continue }
        let before: (written: Int, read: Int) = usage.bytes[share.owners[0].tenant] ?? (0, 0)
        usage.bytes[share.owners[0].tenant] = (before.written + share.served.written, before.read + share.served.read)
        share.served = (0, 0)
      }
      return usage
    }
  }

  /// Applies an event, and starts the requests that it makes room for.
  @inline(__always)
  private func update<Value>(_ event: (inout State, NIODeadline) -> Value) -> Value {
    let now: NIODeadline = .now()
    return state.withLockedValue { state in
      let value: Value = event(&state, now)
      if !state.waiters.isEmpty { startGranted(&state, now: now) }
      return value
    }
  }

  private func startGranted(_ locked: inout State, now: NIODeadline) {
    for (place, ticket) in locked.schedule.takeGranted() {
      guard let waiter = locked.waiters.removeValue(forKey: place) else { continue }
      waiter.loop.execute { [state] in
        state.withLockedValue { $0.usage.starts = ($0.usage.starts.count + 1, $0.usage.starts.delay + (.now() - now)) }
        waiter.start(ticket)
      }
    }
  }

  /// If every request in the window is stuck, no other event comes.
  private func watch(on loop: any EventLoop) {
    let start: NIODeadline = .now()
    loop.scheduleTask(in: Self.watchInterval) { [self] in
      let continues: Bool = update { state, now in
        if state.schedule.hasWaiters { state.usage.saturated = state.usage.saturated + (now - start) }
        state.schedule.dropStalled(now: now)
        state.isWatched = state.schedule.hasWaiters
        return state.isWatched
      }
      if continues { watch(on: loop) }
    }
  }
}
