import Catalog
import Failover
import Statistics

/// What a region reports about itself to the other regions of its mesh.
package struct RegionStatus: Codable, Sendable, Equatable {
  /// The largest encoded status that is sent or accepted over a link.
  package static let maximumSize: Int = 64 << 10

  package var report: LagReport
  /// When the region began to collect the figures, by its own clock.
  package var sampledAtMs: Int64
  package var namespaces: [NamespaceState] = []
  package var origins: [OriginHolding] = []
  package var contacts: [SourceContact] = []
  package var acceptedLosses: [AcceptedLoss] = []
  /// The newest first. Nil if the region has stored none.
  package var acceptedGaps: [AcceptedGaps]?
  /// Without those that their origins report. Nil if there are none.
  package var inboundGaps: [InboundGaps]?
  package var unservedCursors: [UnservedCursor] = []
  /// The worst first. Nil if a broker's release does not report them, or if they did not fit ``maximumSize``.
  package var subscriptions: [SubscriptionLag]?
  /// The worst first. Nil if no topic has a replication quorum.
  package var quorums: [NamespaceQuorum]?
  /// Nil if a broker's release does not support relays.
  package var blockedRelays: [BlockedRelay]?
  /// Nil if there are none.
  package var stalledConsumers: [StalledConsumer]?
  package var stuckProducers: [StuckProducer]?
  package var abandonedTransactions: [AbandonedTransaction]?
  package var refusedReplicators: [ReplicatorRefusal]?
  package var missingTopics: [MissingTopic]?
  /// True while a rebuilt region is closed to clients.
  package var isClosed: Bool?
  /// Some of the namespaces that have an unfinished restore. Nil if there are none.
  package var restoring: [String]?
  /// The namespaces of which the region may lack messages, those in doubt first. Nil if there are none.
  package var copies: [CopyHealth]?
  /// Nil if it audits no other region.
  package var copyChecks: [CopyCheck]?
  /// The failovers to this region whose clients have not all arrived. Nil if there are none.
  package var missingClients: [ClientArrival]?
  /// Nil if the region votes on no namespace.
  package var votes: [VoterReport]?
  /// Nil if nothing is saturated or filling up.
  package var load: RegionLoad?
  /// The worst first. Nil if the region backs up no namespace.
  package var backups: [BackupReport]?
  /// Nil unless the region has a public address, or a namespace has a shared one.
  package var publicHosts: [PublicHost]?
  /// As ``Deployment/text``.
  package var deployment: String?
  /// Some of the members that have not been up for a while. Nil if there are none.
  package var troubledMembers: [String]?
  /// A lower bound of the ledgers with entries that no bookie can provide. Nil if none is known.
  package var unrecoverableLedgers: Int?
  /// Whether every broker of the region contributed. False for a release that reports only its lag.
  package var isComplete: Bool = false
  /// Whether details were dropped to fit ``maximumSize``.
  package var isTruncated: Bool = false

  package init(report: LagReport) { (self.report, sampledAtMs) = (report, report.asOfMs) }

  /// Decodes what another region sent.
  package init(decoding bytes: [UInt8]) throws {
    guard bytes.count <= Self.maximumSize else {
      throw PolicyError(.badRequest, "Lag report of \(bytes.count) bytes exceeds the limit of \(Self.maximumSize)")
    }
    self = try PolicyJSON.decode(Self.self, from: bytes, what: "lag report")
    // These names appear in metadata keys, and in commands that operators copy.
    var regions = [region] + origins.map(\.origin.region) + contacts.map(\.origin.region)
    var names: [String] = namespaces.map(\.namespace) + (quorums ?? []).map(\.namespace)
    names += report.links.flatMap { $0.gapsByNamespace ?? [] }.compactMap(\.namespace)
    names += restoring ?? []
    regions += (copies ?? []).map(\.region)
    regions += (missingTopics ?? []).map(\.region)
    regions += (missingClients ?? []).map(\.region) + namespaces.compactMap(\.active?.region)
    for vote in votes ?? [] {
      regions += vote.policy.voters + [vote.activeRegion]
      names.append(vote.namespace)
    }
    for inbound in inboundGaps ?? [] {
      regions.append(inbound.from)
      names.append(inbound.gaps.namespace ?? "")
    }
    for blocked in blockedRelays ?? [] {
      regions += [blocked.origin, blocked.to]
      names.append(blocked.namespace)
    }
    names += (refusedReplicators ?? []).map(\.namespace)
    names += (backups ?? []).map(\.namespace)
    guard (abandonedTransactions ?? []).allSatisfy({ $0.id.allSatisfy("0123456789:".contains) }) else {
      throw PolicyError(.badRequest, "Lag report contains an invalid transaction ID")
    }
    guard regions.allSatisfy(NamespaceName.isValidPart),
      names.allSatisfy({ (try? NamespaceName($0)) != nil })
    else { throw PolicyError(.badRequest, "Lag report contains an invalid region or namespace name") }
  }

  package var region: String { report.region }
  package var origin: OriginID { OriginID(region: report.region, incarnation: report.incarnation) }

  package func state(of namespace: String) -> NamespaceState? { namespaces.first { $0.namespace == namespace } }
  package func holding(of origin: OriginID) -> OriginHolding? { origins.first { $0.origin == origin } }
  package func contact(with origin: OriginID) -> SourceContact? { contacts.first { $0.origin == origin } }

  /// What other regions are sent. The backups and restores of namespaces that are not replicated stay in this region.
  package var forOtherRegions: RegionStatus {
    guard backups != nil || restoring != nil else { return self }
    let replicated: Set<String> = Set(namespaces.map(\.namespace))
    var status: RegionStatus = self
    status.backups?.removeAll { !replicated.contains($0.namespace) }
    status.restoring?.removeAll { !replicated.contains($0) }
    if status.backups?.isEmpty == true { status.backups = nil }
    if status.restoring?.isEmpty == true { status.restoring = nil }
    return status
  }

  /// The JSON for a link, within ``maximumSize``. History is dropped first, then the namespaces with the least lag.
  package func encoded() throws -> [UInt8] {
    var status = self
    status.subscriptions = subscriptions.map { SubscriptionLag.shortened($0, toList: SubscriptionLag.listed.relayed) }
    var limit = Int.max
    while true {
      if status.leastSize <= Self.maximumSize {
        let bytes = try PolicyJSON.encode(status)
        if bytes.count <= Self.maximumSize { return bytes }
      }
      guard limit > 0 else { throw PolicyError(.badRequest, "Lag report of region \(region) is too large to send") }
      limit = limit == .max ? max(namespaces.count, report.namespaces.count, OriginHolding.maximumMarks) : limit / 2
      status.truncate(to: limit)
    }
  }

  /// A lower bound of the JSON's size, which saves encoding many namespaces only to find that they do not fit.
  var leastSize: Int {
    namespaces.reduce(0) { $0 + $1.leastSize } + (votes ?? []).reduce(0) { $0 + $1.leastSize }
      + report.namespaces.reduce(0) { $0 + 24 + $1.namespace.utf8.count }
  }

  private mutating func truncate(to limit: Int) {
    isTruncated = true
    for index in report.links.indices {
      report.links[index].history = Array(report.links[index].history.suffix(4))
      report.links[index].shortenGaps(to: limit)
      report.links[index].pauses = report.links[index].pauses.map { Array($0.prefix(max(1, min(10, limit)))) }
    }
    func urgency(_ lag: NamespaceLag) -> (Int, Double) { (lag.blockedTopics ?? 0, lag.behindSeconds ?? .infinity) }
    report.namespaces = Array(report.namespaces.sorted { urgency($0) > urgency($1) }.prefix(limit))
    namespaces = Array(namespaces.prefix(limit))
    quorums = quorums.map { Array($0.prefix(max(1, limit))) }
    blockedRelays = blockedRelays.map { Array($0.prefix(max(1, limit))) }
    missingClients = missingClients.map { Array($0.prefix(max(1, limit))) }
    copies = copies.map { Array($0.prefix(max(1, limit))) }
    backups = backups.map { Array($0.prefix(max(1, limit))) }
    votes = votes.map { Array($0.sorted { $0.urgency > $1.urgency }.prefix(max(1, limit))) }
    // A part of the list would look like all of it.
    subscriptions = subscriptions.flatMap { $0.count > limit ? nil : SubscriptionLag.shortened($0, toList: 0) }
    inboundGaps = inboundGaps.map { Array($0.sorted { $0.gaps.isOpen && !$1.gaps.isOpen }.prefix(max(1, limit))) }
    // The gaps in this report already show whether they are accepted.
    acceptedGaps = acceptedGaps.map { [region] in Array($0.filter { $0.reporter != region }.prefix(limit)) }
    unservedCursors = Array(unservedCursors.prefix(limit))
    stalledConsumers = stalledConsumers.map { Array($0.prefix(limit)) }
    stuckProducers = stuckProducers.map { Array($0.prefix(limit)) }
    abandonedTransactions = abandonedTransactions.map { Array($0.prefix(limit)) }
    refusedReplicators = refusedReplicators.map { Array($0.prefix(limit)) }
    missingTopics = missingTopics.map { Array($0.prefix(limit)) }
    for index in origins.indices { origins[index].keepNewestMarks(limit) }
    for index in contacts.indices {
      // The oldest times are kept, so that their minimum stays true.
      let oldest = contacts[index].completeThroughMs.sorted { $0.value < $1.value }.prefix(max(1, limit))
      contacts[index].completeThroughMs = Dictionary(uniqueKeysWithValues: oldest.map { ($0.key, $0.value) })
    }
  }
}

/// One incarnation of a region.
package struct OriginID: Codable, Hashable, Comparable, Sendable {
  package var region: String
  package var incarnation: UInt64

  package init(region: String, incarnation: UInt64) { (self.region, self.incarnation) = (region, incarnation) }

  package static func < (a: Self, b: Self) -> Bool { (a.region, a.incarnation) < (b.region, b.incarnation) }
}

/// A namespace that a region sends or receives, as it is configured there.
package struct NamespaceState: Codable, Sendable, Equatable {
  /// The part of a failover record that says where clients are served.
  package struct Activation: Codable, Sendable, Equatable {
    /// Nil if all regions are active.
    let region: String?
    let epoch: Int
    let sinceMs: Int64

    package init(_ home: NamespaceHome) { (region, epoch, sinceMs) = (home.region, home.epoch, home.sinceMs) }

    static func latest(in states: some Sequence<NamespaceState>) -> Activation? {
      states.compactMap(\.active).max { ($0.epoch, $0.sinceMs) < ($1.epoch, $1.sinceMs) }
    }
  }

  package var namespace: String
  /// False if another region replicates the namespace here, but it has not been created here.
  package var exists: Bool = true
  /// The regions that its replication clusters send it to.
  package var destinations: [String] = []
  /// The regions that it or one of its topics lists but must not send to, each with the cause.
  package var withheld: [String: String]?
  /// The regions that a residency rule denies, listed or not; nil if there are none, and from an earlier release.
  package var denied: [String]?
  package var hasRetention: Bool = false
  /// How many more failovers are possible; nil before the first one.
  package var epochsLeft: Int?
  package var topics: Int = 0
  /// Topics with neither retention nor a durable subscription.
  package var unkeptTopics: Int = 0
  /// A digest of each policy that should be equal in all regions.
  package var policies: [String: String] = [:]
  /// The policies that are overridden in this region.
  package var overrides: [String] = []
  /// Nil if relays are off.
  package var relay: RelayPosition?
  /// Nil if the namespace has never failed over.
  package var active: Activation?
  package var sharedAddress: SharedAddress?
  /// Why this region could not keep shared message IDs through a failover; nil if it could, or if they are local.
  package var renumbering: RenumberingReason?
  /// Nil if a broker has not counted them.
  package var clients: ClientCount?
  /// The namespace or topic of an unfinished refill of this region.
  package var refilling: String?

  package init(namespace: String) { self.namespace = namespace }

  /// The regions that a rule keeps its messages out of.
  var excluded: Set<String> { Set(denied ?? []).union((withheld ?? [:]).keys) }

  /// A lower bound of the JSON's size. The constants stand for keys and punctuation.
  var leastSize: Int {
    policies.reduce(120 + namespace.utf8.count) { $0 + 6 + $1.key.utf8.count + $1.value.utf8.count }
  }
}

/// A replication cursor that no replicator serves. It prevents the topic's log from being trimmed.
package struct UnservedCursor: Codable, Sendable, Equatable {
  package var topic: String
  package var remote: String

  package init(topic: String, remote: String) { (self.topic, self.remote) = (topic, remote) }
}

/// An operator's confirmation that the messages of an incarnation may stay missing.
package struct AcceptedLoss: Codable, Sendable, Equatable {
  package var origin: OriginID
  /// It covers messages published up to this time, by the origin's clock. It lapses if the origin returns.
  package var throughMs: Int64
  package var acceptedAtMs: Int64?
  package var acceptedBy: String?

  package init(origin: OriginID, throughMs: Int64) { (self.origin, self.throughMs) = (origin, throughMs) }
}

extension [AcceptedLoss] {
  package func cover(_ origin: OriginID, throughMs: Int64) -> Bool {
    contains { $0.origin == origin && $0.throughMs >= throughMs }
  }

  /// Without those whose origin has reached one of the regions since. It may have sent more than the operator saw.
  package func inForce(among statuses: [RegionStatus]) -> [AcceptedLoss] {
    filter { loss in
      statuses.allSatisfy { status in
        let newestMs: Int64 = status.holding(of: loss.origin)?.newestMs ?? 0
        let reportedAtMs: Int64 = status.contact(with: loss.origin)?.reportedAtMs ?? 0
        return newestMs <= loss.throughMs && reportedAtMs <= loss.throughMs
      }
    }
  }
}

/// The last contact of a region with one incarnation of another region, directly or through relays.
package struct SourceContact: Codable, Sendable, Equatable {
  package var origin: OriginID
  /// By the receiver's clock.
  package var heardAtMs: Int64
  /// The time of the last report, by the origin's clock.
  package var reportedAtMs: Int64
  /// For each namespace that the origin replicates here: all messages published before this time, by the origin's clock, have
  /// arrived. 0 if that is not known.
  package var completeThroughMs: [String: Int64] = [:]

  /// The contact after region `receiver` got `status` from the origin or one of its relays.
  init(_ status: RegionStatus, receiver: String, heardAtMs: Int64, previous: SourceContact?) {
    (origin, self.heardAtMs, reportedAtMs) = (status.origin, heardAtMs, status.report.asOfMs)
    let lags = status.report.namespaces.filter { $0.to == receiver }
    let names = status.namespaces.filter { $0.destinations.contains(receiver) }.map(\.namespace) + lags.map(\.namespace)
    // While the link is down, its figures can refer to an earlier incarnation of the receiver.
    let linkSeconds = status.report.links.first {
      $0.to == receiver && ($0.connected || $0.isIndirect == true && $0.state != .blocked)
    }?.behindSeconds
    let byName = Dictionary(lags.map { ($0.namespace, $0.behindSeconds) }) { first, _ in first }
    for name in names {
      var seconds: Double? = status.isTruncated ? linkSeconds : 0
      if let own = byName[name] { seconds = own }
      if linkSeconds == nil { seconds = nil }
      let through = seconds.flatMap { Int64(exactly: (Double(status.sampledAtMs) - $0 * 1000).rounded(.down)) }
      completeThroughMs[name] = through ?? previous?.completeThroughMs[name] ?? 0
    }
    // This also withdraws what the origin reported before it noticed the loss.
    for copy in status.copies ?? [] where copy.hasLostBacklog && completeThroughMs["\(copy.namespace)"] != nil {
      completeThroughMs["\(copy.namespace)"] = 0
    }
  }
}
