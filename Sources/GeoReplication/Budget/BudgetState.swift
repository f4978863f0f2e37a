import EventLoops

/// Shares the bytes that one link may have in flight among its streams (R9).
///
/// A stream reserves bytes before it reads, and holds them until the remote acknowledges them. Streams that have to wait are served
/// in the order of a ``TurnQueue``. After every event, call ``grantNext()`` until it returns nil.
///
/// Caught-up topics may get 1 MiB ahead of their share, and an entry of any size is sent once half of the budget is
/// free. Entries that get no answer for one to three seconds stop counting against the budget, but still count against
/// `replicationMaxInFlightBytes`.
struct BudgetState: Sendable {
  typealias StreamID = Int

  /// What a stream wants to read.
  struct Demand: Sendable {
    /// An estimate of its unread bytes.
    var backlog: Int
    /// The expected size of its next entry, if that may be larger than a turn.
    var entry: Int = 0
    /// The weight of its namespace.
    var weight: Int = 1
    /// Whether its reads are quick enough for other namespaces to wait for them.
    var readsQuickly: Bool = true
  }

  enum Answer: Sendable, Equatable {
    case granted(Int)
    /// ``grantNext()`` returns the stream when it is its turn.
    case queued
    /// The stream holds too much already. It asks again after its next receipt.
    case refused
  }

  private enum Progress: Sendable {
    case unknown
    /// A turn has reached the end of its log, and its backlog has stayed short since.
    case caughtUp
    case behind
  }

  private struct Account: Sendable {
    var reserved: Int = 0
    var inFlight: Int = 0
    /// The part of its bytes that was granted beyond the link's size.
    var express: Int = 0
    /// Whether its bytes count against the memory limit only, because they are not moving on the path.
    var isOverdue: Bool = false
    var progress: Progress = .unknown
    /// Whether its last request was a live stream's, for a short read.
    var isQuiet: Bool = false

    var held: Int { reserved + inFlight }
  }

  static let defaultQueueDelay: TimeAmount = .milliseconds(50)
  /// A live stream reads a backlog up to this size in one turn, without waiting for the short queue.
  private static let quietBacklog: Int = 256 << 10
  /// A stream that was caught up stays live through a burst of this size.
  private static let liveBacklog: Int = 4 << 20
  /// These bound the time for which one read occupies its event loop.
  private static let longestTurn: Int = 512 << 10
  private static let longestContendedTurn: Int = 256 << 10
  /// Reads up to this size may exceed the link's size, by `expressLimit` in total, so that they need not wait for a receipt.
  private static let expressRead: Int = 32 << 10
  private static let expressLimit: Int = 128 << 10

  private let maximum: Int
  private var capacity: PathCapacity
  private var accounts: [Account] = []
  private var unusedIDs: [StreamID] = []
  private var queue: TurnQueue = TurnQueue()
  private var claims: GroupClaims = GroupClaims()
  private var shortQueue: ShortQueueWindow
  private var contention: LinkContention = LinkContention()
  /// Whether backlogs are limited to the ``ShortQueueWindow``. Bytes that were sent cannot be overtaken, so the order of turns
  /// has an effect only if the path's queue is short.
  private(set) var keepsQueueShort: Bool = false
  /// Reserved and in-flight bytes of all streams.
  private(set) var held: Int = 0
  /// Totals of the streams that are not overdue.
  private var active: (held: Int, inFlight: Int, express: Int) = (0, 0, 0)

  /// - Parameter maximum: the bytes that all streams may hold, however fast the path is.
  /// - Parameter queueDelay: the queueing that backlogs may cause while they compete with other traffic.
  init(maximum: Int, queueDelay: TimeAmount = defaultQueueDelay) {
    shortQueue = ShortQueueWindow(target: queueDelay)
    self.maximum = max(1, maximum)
    capacity = PathCapacity(maximum: self.maximum)
  }

  /// The bytes that may be in flight on the path.
  var size: Int { keepsQueueShort ? min(capacity.size, shortQueue.size) : capacity.size }
  /// The time that an entry spends in flight on a saturated link.
  var horizon: TimeAmount { capacity.horizon }

  /// - Parameter group: a small number that identifies the stream's namespace.
  mutating func addStream(group: Int = 0) -> StreamID {
    let id: StreamID = unusedIDs.popLast() ?? accounts.count
    if id == accounts.count { accounts.append(Account()) }
    queue.add(id, to: group)
    claims.add(group)
    return id
  }

  func group(of id: StreamID) -> Int { queue.group(of: id) }

  /// Releases everything that the stream holds. Its ID may be reused.
  mutating func removeStream(_ id: StreamID) {
    withdraw(id)
    contention.forget(id)
    update(id) { $0 = Account() }
    unusedIDs.append(id)
  }

  /// Asks for bytes to read, or collects those that ``grantNext()`` has reserved.
  mutating func reserve(_ demand: Demand, for id: StreamID, now: NIODeadline) -> Answer {
    capacity.advance(to: now)
    let account = accounts[id]
    if account.reserved > 0 { return .granted(account.reserved) }
    if queue.isWaiting(id) { return .queued }
    claims.release(group(of: id), by: id)
    // No stream takes more than it leaves free, so stuck streams cannot use up the memory limit.
    if account.isOverdue || account.inFlight > 0 && account.inFlight >= maximum - held { return .refused }
    let isShort: Bool = demand.backlog <= Self.quietBacklog
    let isLive: Bool =
      account.progress == .caughtUp ? demand.backlog <= Self.liveBacklog : account.progress == .unknown && isShort
    accounts[id].isQuiet = isLive && isShort
    if !isLive { accounts[id].progress = .behind }
    if !isShort { contention.noteBacklog(id, in: queue.group(of: id), now: now) }
    keepsQueueShort = contention.exists(at: now)
    queue.insert(id, demand: demand, isLive: isLive, credit: account.inFlight > 0 ? size : 0)
    guard let first = queue.first, first.request.stream == id else { return .queued }
    return grant(first, allowsExpress: true) ? .granted(accounts[id].reserved) : .queued
  }

  /// A stream that does not use the budget has sent live messages.
  mutating func noteLiveTraffic(now: NIODeadline) { contention.noteLive(LinkContention.unbudgeted, now: now) }

  /// Enlarges a reservation for an entry that turned out to be larger. If that fails, the reservation is released.
  mutating func extend(to bytes: Int, for id: StreamID) -> Bool {
    withdraw(id)
    guard fits(bytes, in: accounts[id].isQuiet ? capacity.size : size) else { return false }
    queue.charge(bytes, to: id)
    update(id) { $0.reserved = bytes }
    return true
  }

  /// Reserves bytes for the stream whose turn it is, if they are available.
  mutating func grantNext() -> StreamID? {
    guard let first = queue.first, grant(first, allowsExpress: false) else { return nil }
    return first.request.stream
  }

  /// Gives up the stream's reservation or its place in the queue.
  mutating func withdraw(_ id: StreamID) {
    queue.charge(-accounts[id].reserved, to: id)
    queue.remove(id)
    claims.release(group(of: id), by: id)
    update(id) { $0.reserved = 0 }
  }

  /// The stream has sent `bytes`, and releases the rest of its reservation. Next, it reserves again or withdraws.
  mutating func sent(_ bytes: Int, by id: StreamID, now: NIODeadline) {
    if bytes > 0 { capacity.sending(inFlight: active.inFlight, now: now) }
    if bytes > 0, accounts[id].isQuiet { contention.noteLive(id, now: now) }
    queue.charge(bytes - accounts[id].reserved, to: id)
    update(id) {
      // Only its read was overdue.
      if $0.inFlight == 0 { $0.isOverdue = false }
      $0.reserved = 0
      $0.inFlight += bytes
    }
  }

  /// - Parameter sentAt: when the oldest of the acknowledged entries was sent.
  mutating func acknowledged(_ bytes: Int, of id: StreamID, sentAt: NIODeadline, now: NIODeadline) {
    capacity.acknowledged(bytes, sentAt: sentAt, now: now)
    if !accounts[id].isOverdue {
      shortQueue.acknowledged(bytes, sentAt: sentAt, held: active.held, path: capacity, now: now)
    }
    update(id) {
      $0.inFlight -= min(bytes, $0.inFlight)
      $0.express -= min(bytes, $0.express)
    }
  }

  /// The stream's bytes are not moving. Others may use its part of the path, and it gets no more until it holds nothing.
  mutating func markOverdue(_ id: StreamID) {
    queue.remove(id)
    claims.release(group(of: id), by: id)
    update(id) { $0.isOverdue = true }
  }

  /// Takes the round trip of the link's heartbeats.
  mutating func observe(roundTrip: TimeAmount, now: NIODeadline) {
    capacity.observe(roundTrip: roundTrip, inFlight: held)
    keepsQueueShort = contention.exists(at: now)
    capacity.advance(to: now)
  }

  mutating func setWallClock(nowMs: Int64, now: NIODeadline) { shortQueue.setWallClock(nowMs: nowMs, now: now) }

  private func turn(for demand: Demand, isQuiet: Bool) -> Int {
    let usual: Int =
      keepsQueueShort
      ? min(max(size / 16, shortQueue.minimum / 4), Self.longestContendedTurn)
      : min(max(size / 16, capacity.minimum / 8), Self.longestTurn)
    let share: Int = min(isQuiet ? max(usual, capacity.size / 4) : usual, maximum)
    return max(1, min(demand.backlog, share), demand.entry)
  }

  /// An entry of any size fits once half of the budget is free.
  private func fits(_ bytes: Int, in size: Int) -> Bool {
    active.held + min(bytes, size / 2) <= size && held + min(bytes, maximum / 2) <= maximum
  }

  private func fitsExpress(_ bytes: Int, of demand: Demand) -> Bool {
    max(bytes, demand.backlog) <= Self.expressRead && active.express + bytes <= Self.expressLimit
      && held + bytes <= maximum
  }

  /// Reserves a turn for the first request of the queue, if it fits.
  private mutating func grant(_ first: TurnQueue.Candidate, allowsExpress: Bool) -> Bool {
    let (id, demand): (StreamID, Demand) = (first.request.stream, first.request.demand)
    let isQuiet: Bool = first.isUrgent && accounts[id].isQuiet
    let bytes: Int = turn(for: demand, isQuiet: isQuiet)
    let group: Int = queue.group(of: id)
    let limit: Int = isQuiet ? capacity.size : size - min(claims.withheld(from: group), size - size / 8)
    let isExpress: Bool = !fits(bytes, in: limit)
    guard !isExpress || allowsExpress && fitsExpress(bytes, of: demand) else {
      if keepsQueueShort { shortQueue.noteFull() }
      return false
    }
    queue.serveFirst(bytes: bytes)
    if bytes < demand.backlog, demand.readsQuickly {
      claims.claim(Int(Double(size) * queue.shareOfAbsent(group)), for: group, by: id)
    }
    update(id) {
      $0.reserved = bytes
      if isExpress { $0.express += bytes }
      if bytes >= demand.backlog { $0.progress = .caughtUp }
    }
    return true
  }

  /// Changes an account and keeps the totals in step.
  private mutating func update(_ id: StreamID, _ change: (inout Account) -> Void) {
    var account = accounts[id]
    count(account, times: -1)
    change(&account)
    account.express = min(account.express, account.held)
    if account.held == 0 { account.isOverdue = false }
    count(account, times: 1)
    claims.count(held: account.held - accounts[id].held, in: group(of: id))
    accounts[id] = account
  }

  private mutating func count(_ account: Account, times sign: Int) {
    held += sign * account.held
    guard !account.isOverdue else { return }
    active.held += sign * account.held
    active.inFlight += sign * account.inFlight
    active.express += sign * account.express
  }
}
