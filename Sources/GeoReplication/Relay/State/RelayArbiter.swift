import Access
import EventLoops
import TopicLog

/// Chooses the one relay that delivers an origin's entries to this region, so that nothing is sent twice.
struct RelayArbiter: Sendable {
  /// The origin's streams into the topic.
  struct Streams: Sendable {
    var watermark: Position
    /// Whether the origin has a link to this region.
    var expectsDirect: Bool = false
    var hasDirect: Bool = false
    /// The relay whose stream is open.
    var relay: String?
    /// Whether the open stream may be waiting for a bandwidth limit, which another path would bypass.
    var isLimited: Bool = false
  }

  /// How long an offered entry may fail to arrive before another path is tried.
  static let patience: TimeAmount = .milliseconds(1500)
  /// After so long without a takeover, earlier ones are forgotten.
  private static let memory: TimeAmount = .seconds(120)

  /// The relay that delivered last; nil if the origin did.
  private(set) var carrier: String?
  /// The relay that may open a stream.
  private var chosen: (region: String, at: NIODeadline)?
  private var stall: (watermark: Position, since: NIODeadline)?
  private var takeovers: (count: Int, last: NIODeadline) = (0, .distantPast)

  init(carrier: String? = nil) { self.carrier = carrier }

  /// Whether `relay`, which has the entry after the watermark, is to open a stream.
  /// - Parameter isOrigin: it offers its own restored entries. If it had to wait too, a relay that lacks some could come first.
  mutating func choose(_ relay: String, isOrigin: Bool = false, _ streams: Streams, now: NIODeadline) -> Bool {
    if streams.isLimited, streams.relay.map({ $0 != relay }) ?? streams.hasDirect { return false }
    if stall?.watermark != streams.watermark { stall = (streams.watermark, now) }
    if now > takeovers.last + Self.memory { takeovers.count = 0 }
    let rival: String? = chosen.flatMap { now - $0.at < .seconds(5) ? $0.region : nil } ?? streams.relay
    let isTaken: Bool = rival.map { $0 != relay } ?? (streams.hasDirect && carrier == nil)
    if isTaken || rival == nil && streams.expectsDirect && carrier == nil && !isOrigin {
      // A stream that is merely slow would otherwise be replaced before each large entry has arrived.
      let doublings: Int = isTaken ? min(6, max(0, takeovers.count - 2)) : 0
      guard let stall, now - stall.since >= .nanoseconds(Self.patience.nanoseconds << doublings) else { return false }
      if isTaken { takeovers = (takeovers.count + 1, now) }
      self.stall = (streams.watermark, now)
    }
    chosen = (relay, now)
    return true
  }

  /// Returns false if the relay was not asked to open a stream.
  mutating func relayOpened(_ relay: String) -> Bool {
    guard chosen?.region == relay else { return false }
    (carrier, chosen) = (relay, nil)
    return true
  }

  /// The origin has opened a stream, or has delivered on the one that it had.
  mutating func originReturned() { (carrier, chosen, stall) = (nil, nil, nil) }

  /// Lets an offer pass its barrier if no other source has an earlier entry.
  ///
  /// - Parameter others: the latest offers of the other sources that hold entries of the origin.
  static func passage(for offer: RelayOffer, isOrigin: Bool = false, others: [RelayOffer]) -> RelayAcceptance? {
    guard let next = offer.entries.first, var through = offer.entries.last, next > offer.after else { return nil }
    let held: Set<Position> = Set(offer.entries)
    for other in others {
      // A relay that starts at the same entry may lack later ones that the origin has got back.
      if isOrigin, offer.kind == .afterBarrier, other.kind == .next, other.after <= offer.after,
        other.entries.first == next
      {
        through = next
        continue
      }
      guard other.after <= offer.after, other.kind != .busy, other.kind != .next else { return nil }
      guard other.kind != .nothing else { continue }
      guard let first = other.entries.first, let last = other.entries.last, first >= next else { return nil }
      // The other source knows that nothing is missing, so no gap has to be recorded.
      if first == next, offer.kind == .afterHole, other.kind == .afterBarrier { return nil }
      through = min(through, other.entries.first { !held.contains($0) } ?? last)
    }
    return RelayAcceptance(origin: offer.origin, after: offer.after, passing: next, through: through)
  }
}
