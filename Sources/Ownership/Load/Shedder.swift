import EventLoops

/// Decides which bundles leave brokers that carry more than their share.
///
/// Three things keep a bundle from going back and forth. A broker must be out of balance for several rounds. A move never makes the
/// taker busier than the giver. What has moved stays for a grace period.
struct Shedder {
  struct Move: Equatable {
    var bundle: BundleName
    var broker: String
  }

  var settings: BalanceConfiguration
  private var hits: [BrokerSession.ID: Int] = [:]
  private var movedAt: [BundleName: NIODeadline] = [:]

  init(_ settings: BalanceConfiguration) { self.settings = settings }

  /// To be called at the shedding interval.
  mutating func shed(_ placement: inout Placement, now: NIODeadline) -> [Move] {
    movedAt = movedAt.filter { now - $0.value < TimeAmount(settings.gracePeriod) }
    let loads = placement.brokers.filter { !$0.isDraining }.map(\.load)
    let mean = loads.reduce(0, +) / Double(max(1, loads.count))
    // An empty broker among many busy ones hardly lowers the mean.
    let margin = loads.contains { $0 < mean - settings.threshold } ? 0 : settings.threshold
    let givers = placement.brokers.enumerated().filter { $1.load > mean + margin }.sorted {
      $0.element.load > $1.element.load
    }
    hits = Dictionary(uniqueKeysWithValues: givers.map { ($1.session.id, hits[$1.session.id, default: 0] + 1) })
    var moves: [Move] = []
    for (giver, broker) in givers where hits[broker.session.id, default: 0] >= settings.sheddingHits {
      for (bundle, cost) in broker.bundles.map({ ($0, placement.cost(of: $0)) }).sorted(by: { $0.1 > $1.1 }) {
        guard placement.brokers[giver].load > mean + margin / 2, cost > 0 else { break }
        let takers = placement.preferred(for: bundle.namespace, among: placement.allowed(bundle.namespace))
        guard movedAt[bundle] == nil,
          let taker = takers.min(by: { placement.brokers[$0].load < placement.brokers[$1].load }),
          // Nor is a bundle worth its clients' pause that makes no difference.
          cost * Double(broker.bundles.count) >= settings.threshold,
          placement.brokers[giver].load - placement.brokers[taker].load >= max(2 * cost, settings.threshold)
        else { continue }
        placement.move(bundle, from: giver, to: taker)
        movedAt[bundle] = now
        hits[broker.session.id] = nil
        moves.append(Move(bundle: bundle, broker: placement.brokers[taker].session.broker))
      }
    }
    return moves
  }

  /// Gives a broker that has just come its share of the bundles that no client uses.
  static func spread(_ placement: inout Placement) -> [Move] {
    var moves: [Move] = []
    for (giver, broker) in placement.brokers.enumerated() {
      for bundle in broker.bundles where !placement.hasClients(bundle) {
        let name = bundle.namespace
        guard let taker = placement.best(for: name, among: placement.allowed(name)) else { continue }
        let surplus =
          placement.brokers[giver].counts[name, default: 0] - placement.brokers[taker].counts[name, default: 0]
        guard
          surplus > 1
            || surplus == 1 && placement.brokers[giver].bundles.count > placement.brokers[taker].bundles.count + 1
        else { continue }
        placement.move(bundle, from: giver, to: taker)
        moves.append(Move(bundle: bundle, broker: placement.brokers[taker].session.broker))
      }
    }
    return moves
  }
}
