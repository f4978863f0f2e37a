import EventLoops
import Queues

/// Decides which requests are in a broker's ``StorageWindow``, and in which order the others enter it (R21). A value without a
/// clock. After each event, call ``takeGranted()``.
///
/// While the window has room, a request only adds to a sum. Otherwise it waits in ``FairSlots``.
struct StorageSchedule: Sendable {
  /// Identifies a request in the window.
  typealias Ticket = Int
  /// Identifies a request that has had to wait.
  typealias Place = Int

  private struct Flight: Sendable {
    let start: NIODeadline
    let cost: Int
    let place: Place?
    let wasAlone: Bool
  }

  private(set) var window: StorageWindow
  private(set) var contention: StorageContention = StorageContention()
  private(set) var costInFlight: Int = 0
  private var unqueuedCost: Int = 0
  private var slots: FairSlots = FairSlots(FairSlots.Limits(total: 1))
  private var waitingCosts: [Place: Int] = [:]
  /// In the order of their tickets; nil for those that have ended.
  private var flights: Deque<Flight?> = []
  private var firstTicket: Ticket = 0
  private var granted: [(place: Place, ticket: Ticket)] = []

  init(maximum: Int) { window = StorageWindow(maximum: maximum) }

  var hasWaiters: Bool { !waitingCosts.isEmpty }
  /// After this time, a request is stuck on a bookie or the metadata store, and must not block the others.
  var stallTime: TimeAmount { max(.milliseconds(250), window.target * 4) }

  mutating func note(_ use: StorageContention.Use, now: NIODeadline) {
    contention.note(use, now: now)
    window.hasLonePublisher = contention.hasLonePublisher(at: now)
  }

  /// Nil if the request must wait.
  /// - Parameter isSparse: whether its owner has so little in flight that it may pass those who wait.
  mutating func enter(cost: Int, isSparse: Bool, now: NIODeadline) -> Ticket? {
    dropStalled(now: now)
    guard isSparse && unqueuedCost < window.size * 2 || !hasWaiters && costInFlight < window.size else { return nil }
    return charge(cost: cost, now: now)
  }

  /// Counts a request that does not wait.
  mutating func charge(cost: Int, now: NIODeadline) -> Ticket {
    unqueuedCost += cost
    return launch(cost, from: nil, now: now)
  }

  mutating func wait(cost: Int, for owner: SlotOwner, now: NIODeadline) -> Place {
    window.noteFull()
    grant(slots.resize(total: sharedSize), now: now)
    let place: Place = slots.request(for: owner, cost: cost)
    waitingCosts[place] = cost
    if slots.holds(place) { grant([place], now: now) }
    return place
  }

  /// - Parameter isWrite: nil if the request was not carried out.
  mutating func finish(_ ticket: Ticket, isWrite: Bool?, now: NIODeadline, nowMs: () -> Int64) {
    guard ticket >= firstTicket else { return isWrite == true ? window.completedLate(now: now) : () }
    guard let flight = flights[ticket - firstTicket].take() else { return }
    if let isWrite {
      window.completed(
        flight.cost, unqueued: isWrite && flight.wasAlone ? now - flight.start : nil, now: now, nowMs: nowMs)
    }
    release(flight, now: now)
    dropStalled(now: now)
  }

  mutating func dropStalled(now: NIODeadline) {
    while let first = flights.first, first.map({ now - $0.start >= stallTime }) ?? true {
      flights.removeFirst()
      firstTicket += 1
      if let first { release(first, now: now) }
    }
  }

  mutating func takeGranted() -> [(place: Place, ticket: Ticket)] {
    granted.isEmpty ? [] : exchange(&granted, with: [])
  }

  /// Requests that pass the queue cannot take all of the window from it.
  private var sharedSize: Int { max(window.size - unqueuedCost, window.size / 4) }

  private mutating func launch(_ cost: Int, from place: Place?, now: NIODeadline) -> Ticket {
    flights.append(Flight(start: now, cost: cost, place: place, wasAlone: costInFlight < StorageWindow.nearlyEmpty))
    costInFlight += cost
    return firstTicket + flights.count - 1
  }

  private mutating func release(_ flight: Flight, now: NIODeadline) {
    costInFlight -= flight.cost
    if flight.place == nil { unqueuedCost -= flight.cost }
    if hasWaiters { grant(slots.resize(total: sharedSize), now: now) }
    if let place = flight.place { grant(slots.end(place), now: now) }
  }

  private mutating func grant(_ places: [Place], now: NIODeadline) {
    for place in places {
      granted.append((place, launch(waitingCosts.removeValue(forKey: place) ?? 0, from: place, now: now)))
    }
  }
}
