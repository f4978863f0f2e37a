import Catalog
import EventLoops
import Queues

/// Decides when the streams of one link may send under this broker's part of the bandwidth limits.
///
/// A stream requests a turn, writes, and ends the turn. Namespaces get turns by weighted fair queueing. Caught-up streams may also
/// draw on *express* buckets, which backlogs do not use, so they do not wait for the debt of a backlog. Their bytes are charged to
/// the main buckets too, which keeps the total within the limit.
///
/// Wire bytes are charged after they are written, so a token bucket can go into debt.
///
/// A topic is caught up if its unsent messages fit into 16 KiB, or into a quarter of a second at the broker's part of
/// the limit, divided among the waiting caught-up topics.
struct PacerState: Sendable {
  typealias Ticket = UInt64

  enum Cause: Sendable { case link, namespace }

  private struct Turn: Sendable {
    let namespace: NamespaceName
    let backlog: Int
    let isLive: Bool
    /// Nil while the stream waits.
    var grantedAt: NIODeadline?
    var reserved: Int = 0
    var isExpress: Bool = false
  }

  private struct Buckets: Sendable {
    var main: ByteBucket = ByteBucket()
    var express: ByteBucket = ByteBucket()

    mutating func reserve(_ bytes: Int, isExpress: Bool) {
      main.reserved += bytes
      if isExpress { express.reserved += bytes }
    }

    mutating func charge(_ bytes: Int, isExpress: Bool) {
      main.charge(bytes)
      if isExpress { express.charge(bytes) }
    }
  }

  private struct Account: Sendable {
    var buckets: Buckets = Buckets()
    var live: Deque<Ticket> = []
    var backlogs: Deque<Ticket> = []
    /// The virtual time, in bytes per unit of weight, up to which the namespace has been served.
    var served: Double = 0
    /// In bytes since ``takeDemand(now:)``.
    var usage: BandwidthDemand = BandwidthDemand()

    var isWaiting: Bool { !live.isEmpty || !backlogs.isEmpty }
  }

  /// A turn on a saturated limit is the allowance of this many seconds.
  private static let turnSeconds: Double = 0.02
  static let turnBytes: ClosedRange<Double> = 1024...4_194_304
  /// A stream is caught up if its backlog is at most the allowance of this many seconds, or `smallBacklog`.
  private static let liveSeconds: Double = 0.25
  private static let smallBacklog: Double = 16_384
  /// After this time, an unused turn stops delaying other streams (R9).
  static let turnTimeout: TimeAmount = .seconds(1)

  private(set) var rates: BandwidthRates = BandwidthRates()
  private var link: Buckets = Buckets()
  private var accounts: [NamespaceName: Account] = [:]
  /// The namespaces that have waiting streams.
  private var contenders: [NamespaceName] = []
  private var turns: [Ticket: Turn] = [:]
  /// The turns that hold a reservation, oldest first.
  private var granted: Deque<Ticket> = []
  private var lastTicket: Ticket = 0
  private var virtualTime: Double = 0
  private var measuredSince: NIODeadline = .distantPast

  mutating func apply(_ new: BandwidthRates, now: NIODeadline) {
    if rates.isUnlimited { measuredSince = now }
    // Without a limit on the link, namespaces do not compete, so what they sent must not count against them later.
    if rates.link == nil {
      for name in accounts.keys { accounts[name]?.served = virtualTime }
    }
    rates = new
    if new.isUnlimited, turns.isEmpty { accounts = [:] }
    refill(Array(accounts.keys), now: now)
  }

  /// Queues a stream. ``grantNext(now:)`` returns the ticket when it may send.
  ///
  /// - Parameter keepsPlace: whether its last turn wrote nothing, for example because it only skipped entries.
  mutating func request(backlog: Int, in name: NamespaceName, keepsPlace: Bool = false) -> Ticket {
    lastTicket += 1
    let rate: Double = rate(of: name)
    // Many moderate backlogs must not fill the queue of the caught-up streams.
    let queued: Double = Double(accounts[name]?.live.count ?? 0)
    let isLive: Bool = Double(backlog) <= max(rate * Self.liveSeconds / (queued + 1), Self.smallBacklog)
    turns[lastTicket] = Turn(namespace: name, backlog: backlog, isLive: isLive)
    var account: Account = accounts.removeValue(forKey: name) ?? Account()
    if !account.isWaiting { contenders.append(name) }
    // A namespace keeps the turns that it missed while it was reading, but cannot save up more than a burst.
    account.served = max(account.served, virtualTime - rate * ByteBucket.burstSeconds / rates.weight(of: name))
    if isLive {
      account.live.append(lastTicket)
    } else if keepsPlace {
      account.backlogs.prepend(lastTicket)
    } else {
      account.backlogs.append(lastTicket)
    }
    accounts[name] = account
    return lastTicket
  }

  /// The next stream that may send, and how many bytes it should read. Call it until it returns nil.
  mutating func grantNext(now: NIODeadline) -> (ticket: Ticket, bytes: Int)? {
    expireTurns(now: now)
    refill(contenders, now: now)
    var best: (name: NamespaceName, isExpress: Bool, rank: (Int, Double))?
    for name in contenders {
      guard let account = accounts[name] else { continue }
      let isExpress: Bool = !account.live.isEmpty && link.express.isOpen && account.buckets.express.isOpen
      guard isExpress || link.main.isOpen && account.buckets.main.isOpen else { continue }
      let start: Double = account.served + Double(account.buckets.main.reserved) / rates.weight(of: name)
      let rank: (Int, Double) = (isExpress ? 0 : 1, start)
      if best.map({ rank < $0.rank }) ?? true { best = (name, isExpress, rank) }
    }
    guard let best else {
      for name in contenders { accounts[name]?.usage.wantsMore = true }
      return nil
    }
    return grant(in: best.name, isExpress: best.isExpress, start: best.rank.1, now: now)
  }

  /// Charges bytes on the wire, whether or not they were written in a turn.
  mutating func wrote(_ bytes: Int, in name: NamespaceName, during ticket: Ticket?, now: NIODeadline) {
    guard rates.applies(to: name) else { return }
    let (turn, weight): (Turn?, Double) = (ticket.flatMap { turns[$0] }, rates.weight(of: name))
    accounts[name, default: Account()].served += Double(bytes) / weight
    refill(CollectionOfOne(name), now: now)
    link.charge(bytes, isExpress: turn?.isExpress == true)
    accounts[name]?.buckets.charge(bytes, isExpress: turn?.isExpress == true)
    accounts[name]?.usage.sent += Double(bytes)
    if turn?.isLive == true { accounts[name]?.usage.live += Double(bytes) }
  }

  /// Ends a turn, or gives up a place in the queue.
  mutating func end(_ ticket: Ticket) {
    release(ticket)
    if let turn = turns.removeValue(forKey: ticket), turn.grantedAt == nil { trimQueues(of: turn.namespace) }
  }

  /// When to call ``grantNext(now:)`` again; nil if no stream waits.
  mutating func nextGrant(now: NIODeadline) -> NIODeadline? {
    guard !contenders.isEmpty else { return nil }
    refill(contenders, now: now)
    // A turn may time out meanwhile.
    var seconds: Double = 0.25
    for name in contenders {
      guard let account = accounts[name] else { continue }
      seconds = min(seconds, max(link.main.secondsUntilOpen, account.buckets.main.secondsUntilOpen))
      if account.live.isEmpty { continue }
      seconds = min(seconds, max(link.express.secondsUntilOpen, account.buckets.express.secondsUntilOpen))
    }
    return now + .milliseconds(Int64(seconds * 1000) + 1)
  }

  /// The limit that the namespace has reached, if any.
  func cause(in name: NamespaceName) -> Cause? {
    accounts[name]?.buckets.main.isDrained == true ? .namespace : link.main.isDrained ? .link : nil
  }

  /// The demand of each active namespace since the last call.
  mutating func takeDemand(now: NIODeadline) -> [NamespaceName: BandwidthDemand] {
    let seconds: Double = max(0.1, Double((now - measuredSince).nanoseconds) / 1e9)
    measuredSince = now
    let usages: [NamespaceName: BandwidthDemand] = accounts.mapValues(\.usage).filter { $1 != BandwidthDemand() }
    for name in usages.keys { accounts[name]?.usage = BandwidthDemand() }
    return usages.mapValues {
      BandwidthDemand(sent: $0.sent / seconds, live: $0.live / seconds, wantsMore: $0.wantsMore)
    }
  }

  private func rate(of name: NamespaceName) -> Double {
    min(rates.link ?? ByteBucket.unlimited, rates.namespaces[name] ?? ByteBucket.unlimited)
  }

  private mutating func refill(_ names: some Sequence<NamespaceName>, now: NIODeadline) {
    link.main.refill(at: rates.link ?? ByteBucket.unlimited, now: now)
    link.express.refill(at: link.main.rate, now: now)
    let contending: Double = contenders.reduce(0) { $0 + rates.weight(of: $1) }
    for name in names {
      let (own, weight): (Double, Double) = (rates.namespaces[name] ?? ByteBucket.unlimited, rates.weight(of: name))
      // Being caught up does not entitle a namespace to more than its weight.
      let total: Double = contending + (accounts[name]?.isWaiting == true ? 0 : weight)
      let express: Double = rates.link.map { min(own, $0 * weight / total) } ?? own
      accounts[name]?.buckets.main.refill(at: own, now: now)
      accounts[name]?.buckets.express.refill(at: express, now: now)
    }
  }

  private mutating func grant(in name: NamespaceName, isExpress: Bool, start: Double, now: NIODeadline)
    -> (ticket: Ticket, bytes: Int)?
  {
    guard let ticket = accounts[name]?.live.popFirst() ?? accounts[name]?.backlogs.popFirst(),
      var turn = turns[ticket], let buckets = accounts[name]?.buckets
    else { return nil }
    let rate: Double = rate(of: name)
    let missed: Double = min((virtualTime - start) * rates.weight(of: name), rate * ByteBucket.burstSeconds)
    let spare: Double = min(link.main.available, buckets.main.available) / 2
    let size: Double = isExpress ? .infinity : max(rate * Self.turnSeconds, spare, rates.link == nil ? 0 : missed)
    turn.reserved = Int(min(max(min(size, Double(turn.backlog)), Self.turnBytes.lowerBound), Self.turnBytes.upperBound))
    (turn.grantedAt, turn.isExpress) = (now, isExpress)
    turns[ticket] = turn
    // Bandwidth that nobody else asked for is not held against the namespace.
    if !isExpress || link.main.isOpen && contenders.count == 1 { virtualTime = max(virtualTime, start) }
    granted.append(ticket)
    link.reserve(turn.reserved, isExpress: isExpress)
    accounts[name]?.buckets.reserve(turn.reserved, isExpress: isExpress)
    trimQueues(of: name)
    return (ticket, turn.reserved)
  }

  private mutating func release(_ ticket: Ticket) {
    guard let turn = turns[ticket] else { return }
    link.reserve(-turn.reserved, isExpress: turn.isExpress)
    accounts[turn.namespace]?.buckets.reserve(-turn.reserved, isExpress: turn.isExpress)
    turns[ticket]?.reserved = 0
  }

  private mutating func expireTurns(now: NIODeadline) {
    while let ticket = granted.first, turns[ticket]?.grantedAt.map({ now - $0 >= Self.turnTimeout }) ?? true {
      release(granted.removeFirst())
    }
  }

  /// Drops withdrawn requests from the heads of a namespace's queues.
  private mutating func trimQueues(of name: NamespaceName) {
    while let first = accounts[name]?.live.first, turns[first] == nil { _ = accounts[name]?.live.popFirst() }
    while let first = accounts[name]?.backlogs.first, turns[first] == nil { _ = accounts[name]?.backlogs.popFirst() }
    if accounts[name]?.isWaiting != true { contenders.removeAll { $0 == name } }
  }
}
