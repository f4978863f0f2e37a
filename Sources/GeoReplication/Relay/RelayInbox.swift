import Access
import Catalog
import EventLoops
import Statistics
import TopicLog
import Topics

/// The receiving side of one topic: answers the offers of relays and of a refill's sources.
struct RelayInbox {
  private var arbiters: [OriginKey: RelayArbiter]
  /// What each source of the refill has offered last.
  private var offers: [String: (orderID: Int64, offers: [RelayOffer])] = [:]
  /// The gap that passing a barrier leaves. It is recorded when the accepted stream opens.
  private var gaps: [OriginKey: ReplicationGap] = [:]
  /// The sources whose answers a barrier waits for.
  private(set) var awaited: Set<String> = []

  init(saved: RegionMarks?) { arbiters = saved?.marks.mapValues { RelayArbiter(carrier: $0.carrier) } ?? [:] }

  func carrier(of origin: OriginKey) -> String? { arbiters[origin]?.carrier }

  mutating func note(_ new: [RelayOffer], from source: String, orderID: Int64) {
    offers[source] = (orderID, new)
    awaited.remove(source)
  }

  mutating func answer(
    _ offer: RelayOffer, from relay: String, _ streams: RelayArbiter.Streams, _ rules: RelayRules, now: NIODeadline,
    nowMs: Int64
  ) -> RelayAcceptance? {
    guard offer.after == streams.watermark, rules.accepts(offer.origin, from: relay),
      let acceptance = acceptance(of: offer, from: relay, rules),
      arbiters[offer.origin, default: RelayArbiter()].choose(
        relay, isOrigin: relay == offer.origin.region, streams, now: now)
    else { return nil }
    // A repeated attempt keeps the time, which identifies the record.
    let earlier: ReplicationGap? = gaps[offer.origin].flatMap { $0.contains(acceptance.passing.predecessor) ? $0 : nil }
    let gap: ReplicationGap = ReplicationGap(
      from: offer.after, through: acceptance.passing.predecessor, recordedAtMs: earlier?.recordedAtMs ?? nowMs,
      reason: .lost)
    gaps[offer.origin] = offer.kind == .afterHole ? gap : nil
    return acceptance
  }

  private mutating func acceptance(of offer: RelayOffer, from relay: String, _ rules: RelayRules) -> RelayAcceptance? {
    switch offer.kind {
    case .busy, .nothing: return nil
    case .next: return RelayAcceptance(origin: offer.origin, after: offer.after)
    case .afterBarrier, .afterHole: break
    }
    guard let order = rules.inboundOrder, order.purpose == .refill, order.sources.contains(relay) else { return nil }
    let others: [String] = order.sources.filter { $0 != relay }
    let rivals: [RelayOffer] = others.flatMap { offers[$0]?.offers ?? [] }.filter { $0.origin == offer.origin }
    guard others.allSatisfy({ offers[$0]?.orderID == order.id }),
      let passage = RelayArbiter.passage(for: offer, isOrigin: relay == offer.origin.region, others: rivals)
    else {
      awaited.formUnion(others)
      return nil
    }
    return passage
  }

  /// Throws unless the relay's offer was accepted. Returns the gap before its first entry, if there is one.
  mutating func relayOpened(_ relay: String, of origin: OriginKey) throws(BrokerError) -> ReplicationGap? {
    guard arbiters[origin]?.relayOpened(relay) == true else {
      throw BrokerError(.producerFenced, "The messages of \(origin) arrive by another path")
    }
    return gaps[origin]
  }

  mutating func originReturned(_ origin: OriginKey) { arbiters[origin]?.originReturned() }
}
