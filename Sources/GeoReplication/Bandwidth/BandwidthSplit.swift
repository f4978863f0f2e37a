import Catalog
import EventLoops

/// Tracks the fraction of each of the region's limits that one broker may use, so that the fractions add up to at most 1.
///
/// A broker lowers its fraction at once. To raise it, the broker first publishes a claim, and in the next round takes only what
/// the claims of the others leave. Of two brokers that raise at the same time, at least one therefore sees the other's claim.
/// While any broker does not answer, all fall back to equal fractions, which needs no communication.
struct BandwidthSplit: Sendable {
  private struct Share: Sendable {
    var claimed: Double
    var used: Double
  }

  private struct Destination: Sendable {
    var limits: BandwidthRates = BandwidthRates()
    var link: Share?
    var namespaces: [NamespaceName: Share] = [:]
    var weights: [NamespaceName: Double] = [:]
    var demand: BandwidthPlan.Demands = [:]
  }

  /// Within this time, every running broker has noticed a silence and fallen back: two rounds with their timeouts.
  static let fallbackDelay: TimeAmount = .seconds(7)

  private var destinations: [String: Destination] = [:]
  private var missesBroker: Bool = false
  private var fallback: (since: NIODeadline, brokers: Int)?

  var isUnused: Bool { destinations.isEmpty }

  var report: BandwidthReport {
    BandwidthReport(
      destinations: destinations.mapValues {
        BandwidthReport.Destination(
          demand: $0.demand, linkClaim: $0.link?.claimed, namespaceClaims: $0.namespaces.mapValues(\.claimed))
      }, missesBroker: missesBroker)
  }

  /// This broker's part of the limits.
  func rates(to remote: String) -> BandwidthRates {
    guard let destination = destinations[remote] else { return BandwidthRates() }
    var rates: BandwidthRates = destination.limits
    rates.link? *= destination.link?.used ?? 0
    for (name, share) in destination.namespaces { rates.namespaces[name]? *= share.used }
    for (name, fraction) in destination.weights { rates.weights[name, default: 1] *= fraction }
    return rates
  }

  /// - Parameter initial: the fraction of a limit that did not exist before.
  mutating func setLimits(_ limits: [String: BandwidthRates], initial: Double) {
    let new: Share = Share(claimed: initial, used: initial)
    let before: [String: Destination] = exchange(&destinations, with: [:])
    for (remote, rates) in limits where !rates.isUnlimited {
      var destination: Destination = before[remote] ?? Destination()
      destination.limits = rates
      destination.link = rates.link == nil ? nil : destination.link ?? new
      destination.namespaces = rates.namespaces.keys.reduce(into: [:]) {
        $0[$1] = before[remote]?.namespaces[$1] ?? new
      }
      destinations[remote] = destination
    }
    if isUnused { self = BandwidthSplit() }
  }

  /// Gives up all fractions, because the other brokers have stopped counting this one.
  mutating func surrender() {
    let limits: [String: BandwidthRates] = destinations.mapValues(\.limits)
    self = BandwidthSplit()
    setLimits(limits, initial: 0)
  }

  /// Ends a round.
  ///
  /// - Parameter others: the reports that were requested after the previous round, with nil for a broker that did not answer.
  mutating func update(demand: [String: BandwidthPlan.Demands], others: [BandwidthReport?], now: NIODeadline) {
    let (reports, brokers): ([BandwidthReport], Int) = (others.compactMap { $0 }, others.count + 1)
    missesBroker = reports.count < others.count
    if !missesBroker, !reports.contains(where: \.missesBroker) {
      fallback = nil
    } else if fallback?.brokers != brokers {
      fallback = (now, brokers)
    }
    for (remote, before) in destinations {
      var own: Destination = before
      own.demand = demand[remote] ?? [:]
      let peers: [BandwidthReport.Destination] = reports.map {
        $0.destinations[remote] ?? BandwidthReport.Destination()
      }
      let plan: BandwidthPlan = BandwidthPlan(limits: own.limits, own: own.demand, others: peers.map(\.demand))
      own.weights = plan.weights
      own.link = before.link.map { move($0, toward: plan.link, claims: peers.map(\.linkClaim), now: now) }
      for (name, share) in before.namespaces {
        own.namespaces[name] = move(
          share, toward: plan.namespaces[name] ?? 0, claims: peers.map { $0.namespaceClaims[name] }, now: now)
      }
      destinations[remote] = own
    }
  }

  private func move(_ share: Share, toward target: Double, claims: [Double?], now: NIODeadline) -> Share {
    if let fallback {
      let equal: Double = 1 / Double(fallback.brokers)
      return Share(claimed: equal, used: now - fallback.since >= Self.fallbackDelay ? equal : min(share.used, equal))
    }
    // A broker that has not seen a new limit yet will start with an equal fraction.
    let equal: Double = 1 / Double(claims.count + 1)
    let free: Double = claims.reduce(1) { $0 - ($1 ?? equal) }
    return Share(claimed: target, used: min(target, max(share.used, min(share.claimed, free))))
  }
}
