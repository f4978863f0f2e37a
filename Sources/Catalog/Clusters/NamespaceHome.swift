import Inputs

/// Which region serves the clients of a namespace, and any failover in progress.
///
/// Every region stores a copy. Copies are totally ordered, and a region replaces its copy only with a greater one.
package struct NamespaceHome: Codable, Hashable, Sendable {
  /// The steps of a failover that come before the activation of the target.
  package enum Step: String, Codable, Sendable {
    /// Producers wait, while the target receives the replication backlog.
    case draining
    /// Consumers wait too, while the target receives their last acknowledgements.
    case movingSubscriptions
  }

  /// A failover in progress.
  package struct Transition: Codable, Hashable, Sendable {
    package var to: String
    package var step: Step
    package var sinceMs: Int64
    /// With automatic failover, the term in which the drained region has decided to hand over. From then on, only the
    /// voters end the failover.
    package var handoverTerm: Int64?
    /// Who started it and why, as a clause for the history. Nil from an earlier release.
    package var origin: String?

    package init(to: String, step: Step, sinceMs: Int64) { (self.to, self.step, self.sinceMs) = (to, step, sinceMs) }

    /// Ignores ``origin``: an earlier release drops it, and its copy must still be the same record.
    package static func == (a: Transition, b: Transition) -> Bool {
      a.to == b.to && a.step == b.step && a.sinceMs == b.sinceMs && a.handoverTerm == b.handoverTerm
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(sinceMs) }
  }

  /// What happens to the messages that a forced failover left behind.
  package enum LateMessages: String, Codable, Sendable {
    case deliver, hold, discarded
  }

  /// What a forced failover could not drain.
  package struct Takeover: Codable, Hashable, Sendable {
    package var regions: [String]
    package var lateMessages: LateMessages
    /// The winner's incarnation in decimal, if an election has left it with every acknowledged message.
    package var losslessIn: String?
    /// Set with ``losslessIn`` if the winner had not heard the lost region since its own start. No voter can tell that start
    /// from a restore to the last seconds.
    package var isAfterRestart: Bool?

    package init(regions: [String], lateMessages: LateMessages) {
      (self.regions, self.lateMessages) = (regions, lateMessages)
    }

    /// Ignores the optional fields: an earlier release drops them, and its copy must still be the same record.
    package static func == (a: Takeover, b: Takeover) -> Bool {
      a.regions == b.regions && a.lateMessages == b.lateMessages
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(regions) }
  }

  /// The highest epoch that fits into a message ID. Only a release may use it.
  package static let lastEpoch: Int = 1022

  /// Rises with every activation and release; 0 before the first one.
  package var epoch: Int = 0
  /// Counts the decisions within the epoch.
  package var revision: Int = 0
  /// The active region; nil if all regions are active.
  package var region: String?
  /// The active region of the epoch before.
  package var previous: String?
  /// Where clients reach the active region.
  package var address: BrokerAddress?
  /// When the epoch began.
  package var sinceMs: Int64 = 0
  package var transition: Transition?
  /// Set if the epoch began with a forced failover.
  package var takeover: Takeover?
  /// Set if a standby made itself active when it stopped replicating with the active region. It does not release the
  /// regions that stayed together.
  package var isSeparation: Bool?
  /// The stored form of ``sharedIDs``.
  var sharedMessageIds: SharedMessageIDs.Stored?

  /// The record of a namespace that has never failed over.
  package init() {}

  /// The regions whose messages no other region currently accepts.
  package var heldRegions: [String] { takeover.flatMap { $0.lateMessages == .hold ? $0.regions : nil } ?? [] }

  /// Whether the epoch began with an election that kept every message which `lost` had acknowledged.
  package func isLosslessElection(from lost: String) -> Bool { takeover?.losslessIn != nil && previous == lost }

  /// Whether `local` serves clients in this epoch, apart from a failover in progress.
  package func isActive(_ local: String) -> Bool { region == nil || region == local }

  /// What the region `local` does with a client.
  package func access(for client: ClientAccess.Client, in local: String) -> ClientAccess {
    if let transition {
      // A change of message IDs needs logs and acknowledgements that stand still, in the target too.
      let isSpared: Bool = transition.to == local && sharedIDs?.change == nil
      let continues = isSpared || client == .consumer && transition.step == .draining
      return isActive(local) && continues ? .serve : .wait(reason: "it is failing over to region \(transition.to)")
    }
    guard let region, region != local, let address else { return .serve }
    return .redirect(region: region, address: address)
  }

  /// The record of `local` after it has stopped replicating with `others`; nil if it sends no clients to them.
  package func separating(_ local: String, from others: Set<String>, nowMs: Int64) -> NamespaceHome? {
    // If only the target of a failover is gone, the remaining regions decide.
    guard let leading = region ?? transition?.to, leading != local, others.contains(leading) else { return nil }
    var next: NamespaceHome = NamespaceHome()
    next.epoch = min((transition == nil ? epoch : claimedEpoch) + 1, epoch - idEpoch + Self.lastEpoch)
    (next.sinceMs, next.isSeparation) = (nowMs, true)
    next.sharedIDs = sharedIDs(after: "region \(local) was separated from the active region")
    return next
  }

  /// What `local` stores when another region shows it the greater record `other`; nil to keep this one.
  package func learning(_ other: NamespaceHome, in local: String, nowMs: Int64) -> NamespaceHome? {
    guard other.isSeparation == true, other.transition == nil, let region, other.epochsLeft > 0 else {
      return other
    }
    // A separated standby has rejoined. The active region takes its clients in a new epoch.
    guard region == local, transition == nil, heldRegions.isEmpty else { return nil }
    var next: NamespaceHome = NamespaceHome()
    (next.epoch, next.sinceMs) = (other.epoch + 1, nowMs)
    (next.region, next.previous, next.address) = (local, local, address)
    next.sharedIDs = sharedIDs(after: "a separated region has rejoined")
    return next
  }

  /// Refuses a record that no failover produces.
  package func validate() throws(PolicyError) {
    func require(_ condition: Bool, _ rule: String) throws(PolicyError) {
      if !condition { throw PolicyError(.badRequest, "Invalid failover record: \(rule)") }
    }
    let last = region == nil && transition == nil ? Self.lastEpoch : Self.lastEpoch - 1
    try require((0...Int(Int32.max)).contains(epoch), "the epoch \(epoch) is out of range")
    try require(idEpoch <= last, "the epoch \(epoch) is not between 0 and \(epoch - idEpoch + last)")
    try require((0...Int(Int32.max)).contains(revision), "the revision \(revision) is out of range")
    try require(sinceMs >= 0 && (transition?.sinceMs ?? 0) >= 0, "a time is negative")
    for name in [region, previous, transition?.to].compactMap({ $0 }) + (takeover?.regions ?? []) {
      try require(NamespaceName.isValidPart(name), "\(name.shown) is not a region name")
    }
    try require(takeover?.losslessIn?.utf8.count ?? 0 <= 20, "the incarnation is too long")
    try require(transition?.origin?.utf8.count ?? 0 <= 1000, "the origin of the failover is too long")
    if let rule = sharedIDs?.fault(in: self) { try require(false, rule) }
    guard let region else {
      return try require(takeover == nil && address == nil, "a takeover or an address requires an active region")
    }
    try require(epoch > 0, "an active region requires an epoch above 0")
    try require(takeover?.regions.contains(region) != true, "the active region cannot take over from itself")
    try require(address?.urls.prefix(2).contains { !$0.isEmpty } == true, "region \(region) has no service URL")
    try ClusterData(
      serviceUrl: address?.webServiceURL, serviceUrlTls: address?.webServiceURLTLS,
      brokerServiceUrl: address?.serviceURL, brokerServiceUrlTls: address?.serviceURLTLS
    ).validate()
  }
}

extension NamespaceHome: Comparable {
  /// Of two activations with the same epoch, which only separated regions can make, the later one wins.
  package static func < (a: NamespaceHome, b: NamespaceHome) -> Bool {
    a.rank == b.rank ? a.details.lexicographicallyPrecedes(b.details) : a.rank < b.rank
  }

  private var rank: (Int, Int64, String, Int, Int64, String) {
    (epoch, sinceMs, region ?? "", revision, transition?.sinceMs ?? -1, transition?.to ?? "")
  }

  /// The step, and then all other fields, so that regions agree even on records that were written concurrently.
  private var details: [String] {
    let step = transition?.handoverTerm.map { "3.\($0)" } ?? (transition?.step == .movingSubscriptions ? "2" : "1")
    let fixed: [String] = [step, previous ?? "", takeover?.lateMessages.rawValue ?? ""]
    let ids: [String] = sharedIDs.map { [""] + $0.details } ?? []
    return fixed + (address?.urls ?? []) + (takeover?.regions ?? []) + ids
  }
}

/// What a region does with a client of a namespace.
package enum ClientAccess: Hashable, Sendable {
  package enum Client: Sendable {
    case producer, consumer
  }

  case serve
  /// Not decided yet. The reason follows "Namespace … is not available:".
  case wait(reason: String)
  case redirect(region: String, address: BrokerAddress)
}

extension BrokerAddress {
  /// The two service URLs, and then the two admin URLs.
  package var urls: [String] { [serviceURL, serviceURLTLS, webServiceURL, webServiceURLTLS] }

  package init(_ cluster: ClusterData) {
    self.init(
      serviceURL: cluster.brokerServiceUrl ?? "", serviceURLTLS: cluster.brokerServiceUrlTls ?? "",
      webServiceURL: cluster.serviceUrl ?? "", webServiceURLTLS: cluster.serviceUrlTls ?? "")
  }
}
