import Catalog
import EventLoops
import Queues

/// Decides when each topic load starts. Topics for which a producer or consumer waits start first.
///
/// After a takeover, replication and maintenance ask for thousands of topics, and each load recovers a ledger. Loads share
/// the metadata store and the bookies, so a client's load is only fast while few others run.
struct LoadSchedule {
  /// Identifies one load.
  typealias Ticket = UInt64

  struct Limits {
    /// Concurrent loads for the clients of one tenant. All tenants share a quarter more.
    var urgent: Int = 256
    /// Concurrent other loads while no client waits. A client that arrives shares the stores with this many.
    var background: Int = 64
    /// Concurrent other loads while a client waits. It is above zero, so that replication never starves.
    var yielding: Int = 8
    /// The time after which a load no longer counts: topics whose bookies are down must not block the others.
    var stallTime: TimeAmount = .seconds(5)
    /// The most loads that stop counting. If more are slow, the cause is overload, which further loads would sustain.
    var stalled: Int = 256
  }

  private let limits: Limits
  private var nextTicket: Ticket = 0
  /// The number of clients that wait for each topic.
  private var clients: [TopicName: Int] = [:]
  private var queued: [Ticket: TopicName] = [:]
  private var queuedTickets: [TopicName: Ticket] = [:]
  /// A promoted load is in both queues. The entry that is reached second is skipped.
  private var urgentSlots: FairSlots
  /// The place of each client's load in `urgentSlots`, and the reverse.
  private var places: [Ticket: Int] = [:]
  private var tickets: [Int: Ticket] = [:]
  private var grantedPlaces: Deque<Int> = []
  /// The running loads that no longer count.
  private var stalled: Set<Ticket> = []
  private var backgroundQueue: Deque<Ticket> = []
  /// The running loads, each with the time at which it stops counting.
  private var urgent: [Ticket: NIODeadline] = [:]
  private var background: [Ticket: NIODeadline] = [:]

  init(limits: Limits = Limits()) {
    (self.limits, urgentSlots) = (
      limits, FairSlots(FairSlots.Limits(total: limits.urgent + limits.urgent / 4, tenant: limits.urgent))
    )
  }

  /// When to call ``dropStalled(now:)``. It is nil while no load is queued.
  var nextStall: NIODeadline? {
    queued.isEmpty || stalled.count >= limits.stalled
      ? nil : [urgent.values.min(), background.values.min()].compactMap { $0 }.min()
  }

  /// Queues a load.
  mutating func add(_ topic: TopicName) -> Ticket {
    nextTicket += 1
    queued[nextTicket] = topic
    queuedTickets[topic] = nextTicket
    if clients[topic] == nil { backgroundQueue.append(nextTicket) } else { promote(nextTicket, of: topic) }
    return nextTicket
  }

  /// Notes that a client waits for a topic, and promotes the topic's load if it is queued.
  mutating func clientArrived(for topic: TopicName) {
    if clients[topic] == nil, let ticket = queuedTickets[topic] { promote(ticket, of: topic) }
    clients[topic, default: 0] += 1
  }

  mutating func clientLeft(_ topic: TopicName) {
    clients[topic] = clients[topic].flatMap { $0 > 1 ? $0 - 1 : nil }
  }

  mutating func finish(_ ticket: Ticket) {
    urgent[ticket] = nil
    background[ticket] = nil
    stalled.remove(ticket)
    leaveSlots(ticket)
  }

  private mutating func promote(_ ticket: Ticket, of topic: TopicName) {
    guard places[ticket] == nil else { return }
    let place: Int = urgentSlots.request(for: SlotOwner(path: topic.namespace.description))
    (places[ticket], tickets[place]) = (place, ticket)
    if urgentSlots.holds(place) { grantedPlaces.append(place) }
  }

  private mutating func leaveSlots(_ ticket: Ticket) {
    guard let place = places.removeValue(forKey: ticket) else { return }
    tickets[place] = nil
    for next in urgentSlots.end(place) { grantedPlaces.append(next) }
  }

  mutating func dropStalled(now: NIODeadline) {
    let late: [Ticket] = [urgent, background].flatMap { $0.filter { $0.value <= now }.keys.sorted() }
    for ticket in late.prefix(limits.stalled - stalled.count) {
      finish(ticket)
      stalled.insert(ticket)
    }
  }

  /// Returns the loads that start now. Call it after every change.
  mutating func start(now: NIODeadline) -> [Ticket] {
    var started: [Ticket] = []
    while let place = grantedPlaces.popFirst() {
      guard let ticket = tickets[place], dequeue(ticket) else { continue }
      urgent[ticket] = now + limits.stallTime
      started.append(ticket)
    }
    // A client's load that no longer counts may be slow because of overload, which more loads would make worse.
    let width: Int = clients.isEmpty ? limits.background : limits.yielding
    while background.count < width, let ticket = backgroundQueue.popFirst() {
      guard dequeue(ticket) else { continue }
      leaveSlots(ticket)
      background[ticket] = now + limits.stallTime
      started.append(ticket)
    }
    return started
  }

  /// Returns false if the load has started already.
  private mutating func dequeue(_ ticket: Ticket) -> Bool {
    guard let topic = queued.removeValue(forKey: ticket) else { return false }
    if queuedTickets[topic] == ticket { queuedTickets[topic] = nil }
    return true
  }
}
