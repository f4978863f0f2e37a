/// Which bookies have stayed in place since the last check of placement began. While a rack is away, nothing is marked as
/// misplaced, so a count of zero marks means nothing until a check has covered the bookies that returned.
struct PlacementCoverage {
  /// A completed check, and the bookies as they were when it began.
  struct Check: Sendable {
    var startMs: Int64
    var stays: [String: BookiePlace.Stay]
  }

  private let moveDelayMs: Int64
  private var known: [String: BookiePlace.Stay] = [:]
  private var notBeforeMs: Int64 = 0
  var lastCheck: Check?

  /// - Parameter moveDelayMs: the wait after a change of a rack or group. Operators assign them one bookie at a time.
  init(moveDelayMs: Int64) { self.moveDelayMs = moveDelayMs }

  static func isPending(_ places: [String: BookiePlace], covered: [String: BookiePlace]) -> Bool {
    Set(places.values.map(\.rack)).count > 1 && places.contains { !$0.value.isCovered(by: covered[$0.key]) }
  }

  func covered(_ stays: [String: BookiePlace.Stay]) -> [String: BookiePlace] {
    stays.filter { lastCheck?.stays[$0.key]?.arrival == $0.value.arrival }.mapValues(\.place)
  }

  mutating func isDue(_ stays: [String: BookiePlace.Stay], nowMs: Int64) -> Bool {
    let arrived: [String: BookiePlace.Stay] = stays.filter { known[$0.key]?.arrival != $0.value.arrival }
    let moved: Int = arrived.count { bookie, stay in
      known[bookie].map { ($0.place.rack, $0.place.group) != (stay.place.rack, stay.place.group) } ?? false
    }
    // A bookie that returns ends the wait.
    if !arrived.isEmpty { notBeforeMs = moved == arrived.count ? nowMs + moveDelayMs : nowMs }
    known.merge(arrived) { $1 }
    return nowMs >= notBeforeMs && Self.isPending(stays.mapValues(\.place), covered: covered(stays))
  }
}
