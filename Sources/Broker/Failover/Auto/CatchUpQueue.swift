/// Starts catch-ups in the order of their arrival, side by side, and one at a time for each standby. A value without I/O.
struct CatchUpQueue<Ticket: Sendable>: Sendable {
  /// Each one has a request to every broker in flight.
  static var mostAtOnce: Int { 64 }

  private var tickets: [Standby: Ticket] = [:]
  /// The standbys that have a ticket and are not running.
  private var waiting: ArraySlice<Standby> = []
  private var running: Set<Standby> = []

  var hasNext: Bool { !waiting.isEmpty && running.count < Self.mostAtOnce }

  mutating func add(_ ticket: Ticket, for standby: Standby) {
    if tickets.updateValue(ticket, forKey: standby) == nil, !running.contains(standby) { waiting.append(standby) }
  }

  mutating func next() -> (Standby, Ticket)? {
    guard hasNext, let standby = waiting.popFirst(), let ticket = tickets.removeValue(forKey: standby) else {
      return nil
    }
    running.insert(standby)
    return (standby, ticket)
  }

  mutating func finish(_ standby: Standby) {
    running.remove(standby)
    if tickets[standby] != nil { waiting.append(standby) }
  }
}
