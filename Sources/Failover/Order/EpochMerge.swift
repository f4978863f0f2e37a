import Catalog
import EventLoops
import LogModel

/// Decides when a stream into one topic partition may begin an epoch, so that the log is in the order of publication (R16).
///
/// A stream waits while another origin may still deliver an entry that precedes its next one. Precedence has no cycles, and
/// each origin either asks for its turn or runs out of entries, so some stream can always proceed. A value without I/O.
package struct EpochMerge: Sendable {
  package typealias Origin = OwedEntries.Origin

  /// What the destination knows by itself.
  package struct Copy: Sendable {
    package var home: NamespaceHome = NamespaceHome()
    /// The order whose target this region is.
    package var order: RefillOrder?
    package var watermarks: [Origin: Position] = [:]
    /// For the origins of ``watermarks``, the last epoch that has had its turn.
    package var admitted: [Origin: Int] = [:]

    package init() {}

    /// Whether a forced failover has left the region behind.
    package func isLeftBehind(_ region: String) -> Bool {
      home.takeover?.regions.contains(region) == true && order?.sources.contains(region) != true
    }

    /// Whether the stream may send whatever other regions owe.
    package func isExempt(_ request: TurnRequest) -> Bool {
      request.epoch <= admitted[request.origin] ?? -1
        || order == nil && home.region == nil && request.epoch == home.epoch
    }

    fileprivate func accepts(_ region: String) -> Bool {
      !home.heldRegions.contains(region) && (order?.stage != .history || order?.isHistory(of: region) == true)
    }
  }

  /// What the other regions have answered since the request arrived.
  package struct Survey: Sendable {
    package var answers: [String: OwedEntries] = [:]
    /// The regions that neither the destination nor the sender has reached.
    package var silent: [String] = []

    package init() {}
  }

  /// The next entry of an origin, or a lower bound.
  private struct Head: Sendable {
    var epoch: Int
    var storedAtMs: Int64 = .min
  }

  /// What a region may never provide.
  private enum Awaited: Hashable, Sendable {
    case answer(String), stream(String), policy(String)
  }

  /// How long a stream may take to open during a forced failover, or from a region that one has left behind.
  private static let returnGrace: TimeAmount = .seconds(2)
  /// Waiting streams ask more often than this, so after a longer interval the region may have answered in between.
  private static let memory: TimeAmount = .seconds(60)

  private var heads: [Origin: Head] = [:]
  /// Where each origin's log ended when a stream first asked for an epoch. What the origin accepts afterwards is late.
  private var ends: [Origin: (epoch: Int, last: Position)] = [:]
  private var waits: [Awaited: (since: NIODeadline, last: NIODeadline)] = [:]
  private var orderID: Int64?

  package init() {}

  /// What the stream must wait for; nil if it may send.
  ///
  /// - Parameter patience: after how long a silent region counts as lost.
  package mutating func obstacle(
    to request: TurnRequest, _ copy: Copy, _ survey: Survey, patience: TimeAmount, now: NIODeadline
  ) -> String? {
    // A refill makes senders start again from their oldest entries.
    if orderID != copy.order?.id { (heads, ends, waits, orderID) = ([:], [:], [:], copy.order?.id) }
    heads[request.origin] = Head(epoch: request.epoch, storedAtMs: request.storedAtMs)
    guard !copy.isExempt(request) else { return nil }
    for (region, answer) in survey.answers {
      waits[.answer(region)] = nil
      if !answer.holdings.contains(where: { $0.delivery == .stalled }) { waits[.stream(region)] = nil }
    }
    if let order = copy.order, order.purpose == .refill, let source = order.sources.first(where: survey.silent.contains)
    {
      return "\(source), a source of the refill, which does not answer"
    }
    noteEnds(in: survey, before: request.epoch)
    var obstacles: [String] = []
    for (holder, answer) in survey.answers {
      for holding in answer.holdings {
        let region: String = holding.origin.region
        let end: Position = ends[holding.origin].flatMap { $0.epoch >= request.epoch ? $0.last : nil } ?? .latest
        guard min(holding.last, end) > copy.watermarks[holding.origin] ?? .earliest, copy.accepts(region),
          mayPrecede(holding.origin, request, copy, survey)
        else { continue }
        let earlier: String = "earlier messages of \(region)"
        switch holding.delivery {
        case .sending: obstacles.append(earlier)
        case .stalled:
          let isUrgent: Bool = copy.isLeftBehind(region) || copy.order?.purpose == .failover
          guard !isUrgent || wait(for: .stream(holder), atMost: Self.returnGrace, now: now) else { continue }
          obstacles.append("\(earlier), whose replication from \(holder) is paused or failing")
        case .unlisted:
          guard copy.watermarks.isEmpty, copy.order == nil, wait(for: .policy(holder), atMost: patience, now: now)
          else {
            continue
          }
          obstacles.append("\(earlier), which does not replicate to it yet")
        case .none where copy.order?.lostRegions.contains(region) == true:
          // A forced failover stores its order in the target first.
          guard let order = copy.order, order.sources.contains(holder), answer.orderID != order.id,
            wait(for: .policy(holder), atMost: Self.returnGrace, now: now)
          else { continue }
          obstacles.append(earlier)
        case .none:
          guard survey.silent.contains(region), !copy.isLeftBehind(region),
            wait(for: .answer(region), atMost: patience, now: now)
          else { continue }
          obstacles.append("\(earlier), which does not answer")
        }
      }
    }
    return obstacles.max()
  }

  /// A region that has not heard of the failover and keeps publishing would otherwise be waited for without end.
  private mutating func noteEnds(in survey: Survey, before epoch: Int) {
    for (region, answer) in survey.answers {
      let origin: Origin = Origin(region: region, incarnation: answer.incarnation)
      guard ends[origin]?.epoch ?? -1 < epoch,
        let last = answer.holdings.filter({ $0.origin == origin && $0.delivery != .none }).map(\.last).max()
      else { continue }
      ends[origin] = (epoch, last)
    }
  }

  private func mayPrecede(_ other: Origin, _ request: TurnRequest, _ copy: Copy, _ survey: Survey) -> Bool {
    let origin: Origin = request.origin
    guard other != origin else { return false }
    let own: OwedEntries? = survey.answers[other.region]
    let claimed: Int = own?.holdings.lazy.filter { $0.origin == other }.map(\.fromEpoch).max() ?? 0
    let bound: Int = max(claimed, copy.admitted[other] ?? 0)
    let head: Head = heads[other].flatMap { $0.epoch >= bound ? $0 : nil } ?? Head(epoch: bound)
    guard head.epoch == request.epoch else { return head.epoch < request.epoch }
    guard other.region == origin.region else {
      // All regions were active. What the survivors accepted after a region was lost is newer than its history.
      guard let order = copy.order, order.holdsProducers else { return false }
      return order.isHistory(of: other.region) && !order.isHistory(of: origin.region)
    }
    if own?.incarnation == origin.incarnation { return true }
    return own?.incarnation != other.incarnation && head.storedAtMs < request.storedAtMs
  }

  /// Returns false once the region has been waited for long enough.
  private mutating func wait(for awaited: Awaited, atMost limit: TimeAmount, now: NIODeadline) -> Bool {
    let since: NIODeadline = waits[awaited].flatMap { now - $0.last < Self.memory ? $0.since : nil } ?? now
    waits[awaited] = (since, now)
    return now - since < limit
  }
}
