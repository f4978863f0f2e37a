import Catalog
import Statistics
import Transport

/// The lag of a whole mesh at one moment: what every region reports about its links, or last reported.
public struct MeshLag: Sendable, Equatable {
  /// The overall state. The raw value is the exit code that monitoring tools expect.
  public enum Verdict: Int, Sendable, Comparable, Codable {
    /// Every link works and is below the warning threshold, and no messages are lost.
    case ok = 0
    /// A link has reached the warning threshold or does not work, or a region lacks messages.
    case warning = 1
    /// A link has reached the critical threshold, or has not worked for too long.
    case critical = 2
    /// A region has no current report, or a lag is not known.
    case unknown = 3

    /// The name on the screen and in JSON.
    public var name: String {
      switch self {
      case .ok: "OK"
      case .warning: "WARN"
      case .critical: "CRIT"
      case .unknown: "UNKNOWN"
      }
    }

    /// Orders by severity: a critical link outweighs an unknown region.
    public static func < (a: Verdict, b: Verdict) -> Bool { a.severity < b.severity }

    private var severity: Int {
      switch self {
      case .ok: 0
      case .warning: 1
      case .unknown: 2
      case .critical: 3
      }
    }
  }

  /// A region of the mesh.
  public struct Region: Codable, Sendable, Equatable {
    /// The region's name, or its address if the name is not known.
    public var name: String
    /// The address that was asked for its report.
    public var adminUrl: String
    /// Whether that address gave a current report in time.
    public var answered: Bool
    /// Whether its report describes the present, wherever it came from.
    public var isCurrent: Bool
    /// Why it did not answer.
    public var problem: String?
    /// The age of its report in seconds: 0 for a direct answer; absent if there never was one.
    public var ageSeconds: Double?
    /// When the certificates that it presents expire; absent if that was never known.
    public var certificates: [CertificateEnd]?
    /// The HTTP status with which it refused the request.
    public var httpStatus: Int?
    /// The region that relayed its report.
    public var via: String?
    /// False if its own address was not given, so that it is known only through other regions.
    public var wasAsked: Bool = true
    /// True if its relayed report omits details because of the size limit.
    public var isTruncated: Bool?
  }

  /// A link with its source region.
  public struct Link: Codable, Sendable, Equatable {
    /// The region that sends.
    public var from: String
    /// Whether the figures are current. If not, they are the last known ones, and only lower bounds.
    public var isCurrent: Bool
    /// The age of the figures in seconds.
    public var ageSeconds: Double
    /// How long the link has been down or blocked, by the source's clock; absent while it is neither.
    public var stoppedSeconds: Double?
    /// The figures.
    public var lag: LinkLag
    /// True for last known figures: the source may have accepted more messages afterwards.
    public var isLowerBound: Bool?
  }

  /// A namespace with its source region.
  public struct Namespace: Codable, Sendable, Equatable {
    /// The region that sends.
    public var from: String
    /// Whether the figures are current.
    public var isCurrent: Bool
    /// The figures.
    public var lag: NamespaceLag
  }

  /// A direction in which a namespace is replicated, whether or not it has topics.
  struct Route: Sendable, Equatable {
    var namespace: String
    var from: String
    var to: String
  }

  /// When the regions were asked, in milliseconds since 1970.
  public var asOfMs: Int64
  /// The regions that were asked, in order, followed by those known through them.
  public var regions: [Region]
  /// Links, by source in the order of the regions.
  public var links: [Link]
  /// Namespaces, the furthest behind first.
  public var namespaces: [Namespace]
  package var losses: [MessageLoss] = []
  package var notices: [RetentionNotice] = []
  package var withheld: [WithheldNotice] = []
  package var silentSources: [SilentSource] = []
  var routes: [Route] = []
  var epochShortages: [EpochShortage] = []
  var renumberings: [Renumbering] = []
  var addressProblems: [AddressProblem] = []
  var copies: [CopyHealth] = []
  var audits: [LinkAudit] = []
  var autoFailover: [AutoFailoverHealth] = []
  var blockedRelays: [BlockedRelay] = []
  var destinationGaps: [DestinationGaps] = []
  var quorums: [RegionQuorum] = []
  /// By region. A tenant's view has none, because they name other tenants.
  var loads: [String: RegionLoad] = [:]
  var missingClients: [ClientArrival] = []
  var abandonedTransactions: [AbandonedTransaction] = []
  var refusedReplicators: [ReplicatorRefusal] = []
  var missingTopics: [MissingTopic] = []
  var backups: [BackupHealth] = []
  /// By namespace, for those that have one.
  var activeRegions: [String: String] = [:]
  var closedRegions: [String] = []
  /// Those in which no broker could store a test message. Only the doctor finds this out.
  var unwritableRegions: [String] = []
  /// The regions that, in their last report and since, have had no backlog and have sent all clients elsewhere.
  var idleStandbys: [String] = []
  /// See ``findProtected(complete:)``.
  var protected: Set<String> = []
  /// These two are by region or witness. A tenant's view has neither.
  var troubledMembers: [String: [String]] = [:]
  var deployments: [String: Deployment] = [:]
  /// By region.
  var unrecoverableLedgers: [String: Int] = [:]
  package var selectors: RegionSelectors = RegionSelectors()
  /// The last report that the mesh has of each silent region whose figures here come from this machine's memory.
  var meshReports: [String: RegionStatus] = [:]
  /// Nil unless they were asked for.
  var subscriptions: MeshSubscriptions?
  /// The namespace that the lag was narrowed to.
  private(set) var namespace: String?

  /// Only what concerns one link or one namespace. A namespace leaves `links` complete; see ``relevantLinks``.
  public func filtered(link: (from: String, to: String)?, namespace: String?) -> MeshLag {
    var copy = self
    if let link {
      copy.links = links.filter { $0.from == link.from && $0.lag.to == link.to }
      copy.namespaces = namespaces.filter { $0.from == link.from && $0.lag.to == link.to }
      copy.routes = routes.filter { $0.from == link.from && $0.to == link.to }
      // An address that failed can belong to the source, unless the source is known.
      let hasSource = regions.contains { $0.name == link.from }
      copy.regions = regions.filter { region in
        if region.name == link.to { return region.wasAsked || region.isCurrent }
        return hasSource ? region.name == link.from : !region.isIdentified
      }
      copy.losses = losses.filter { $0.missingIn == link.to && [$0.origin, $0.heldBy].contains(link.from) }
      copy.blockedRelays = blockedRelays.filter { $0.to == link.to && [$0.origin, $0.relay].contains(link.from) }
      copy.destinationGaps = destinationGaps.filter { $0.from == link.from && $0.to == link.to }
      copy.withheld = withheld.filter { $0.from == link.from && $0.to == link.to }
      copy.quorums = quorums.filter {
        let awaited = $0.quorum.state.waitingFor
        return $0.from == link.from && (awaited.isEmpty || awaited.contains(link.to))
      }
      copy.missingClients = missingClients.filter { $0.region == link.to }
      copy.abandonedTransactions = abandonedTransactions.filter { $0.region == link.to }
      copy.missingTopics = missingTopics.filter { $0.region == link.to }
      // A Pulsar cluster reports no link of its own.
      copy.refusedReplicators = refusedReplicators.filter { Set([$0.from, $0.to]) == [link.from, link.to] }
      copy.autoFailover = autoFailover.filter { $0.voters.contains(link.from) && $0.voters.contains(link.to) }
      copy.copies = copies.filter { $0.region == link.to }
      copy.audits = audits.filter { $0.from == link.from && $0.to == link.to }
      copy.backups = []
      copy.renumberings = []
      copy.addressProblems = []
      copy.notices = notices.filter { $0.region == link.to }
      copy.silentSources = silentSources.filter { $0.from == link.from && $0.to == link.to }
    }
    if let namespace {
      copy.namespace = namespace
      copy.namespaces.removeAll { $0.lag.namespace != namespace }
      copy.routes.removeAll { $0.namespace != namespace }
      copy.renumberings.removeAll { $0.namespace != namespace }
      copy.addressProblems.removeAll { !$0.namespaces.contains(namespace) }
      copy.copies.removeAll { $0.namespace.description != namespace }
      copy.epochShortages.removeAll { $0.namespace != namespace }
      copy.autoFailover.removeAll { $0.namespace != namespace }
      copy.losses.removeAll { $0.namespace != namespace }
      copy.blockedRelays.removeAll { $0.namespace != namespace }
      copy.destinationGaps.removeAll { $0.gaps.namespace != namespace }
      copy.withheld.removeAll { $0.namespace != namespace }
      copy.quorums.removeAll { $0.quorum.namespace != namespace }
      copy.missingClients.removeAll { $0.namespace.description != namespace }
      copy.abandonedTransactions.removeAll { $0.namespace != namespace }
      copy.refusedReplicators.removeAll { $0.namespace != namespace }
      copy.missingTopics.removeAll { $0.topic.namespace.description != namespace }
      copy.backups.removeAll { $0.report.namespace != namespace }
      copy.notices.removeAll { $0.namespace != namespace }
      let sources = Set(copy.relevantLinks.map(\.from) + copy.backups.map(\.region))
      copy.regions.removeAll { !$0.wasAsked && $0.ageSeconds != nil && !sources.contains($0.name) }
      let names = copy.regions.map(\.name)
      copy.silentSources.removeAll { !names.contains($0.from) }
    }
    let shown = copy.regions.map(\.name)
    copy.subscriptions?.narrow(link: link, namespace: namespace, regions: shown)
    return copy
  }

  /// Without the warnings about message IDs that only a failover can end, which scripts wait to run.
  package var awaitable: MeshLag {
    var copy: MeshLag = self
    copy.renumberings.removeAll { $0.reason.kind != .unconfirmed }
    return copy
  }

  /// The links that carry the selected namespace, or all links if none is selected.
  var relevantLinks: [Link] {
    guard namespace != nil else { return links }
    return links.filter { link in
      namespaces.contains { $0.from == link.from && $0.lag.to == link.lag.to }
        || routes.contains { $0.from == link.from && $0.to == link.lag.to }
    }
  }

  /// The worst state found in the mesh.
  /// - Parameter onlyNamespaces: judges the namespaces that are shown instead of whole links.
  public func verdict(_ thresholds: LagThresholds = LagThresholds(), onlyNamespaces: Bool = false) -> Verdict {
    Finding.all(in: HealthFacts(self), thresholds).verdict(onlyNamespaces: onlyNamespaces)
  }

  /// The link that is furthest behind. An unknown lag counts as worse than any known one.
  public var worst: Link? {
    links.max { a, b in (a.secondsAtMost, a.lag.behindBytes ?? 0) < (b.secondsAtMost, b.lag.behindBytes ?? 0) }
  }
}

extension MeshLag.Region {
  /// False for an address that failed and cannot be matched with a region.
  var isIdentified: Bool { name != adminUrl }
}

extension MeshLag.Link {
  /// A link as its source reports it.
  /// - Parameter reportedAtMs: the time of the report, by the source's clock.
  init(from region: String, isCurrent: Bool, ageSeconds: Double, lag: LinkLag, reportedAtMs: Int64) {
    self.init(
      from: region, isCurrent: isCurrent, ageSeconds: ageSeconds, lag: lag, isLowerBound: isCurrent ? nil : true)
    guard lag.state.isStopped else { return }
    // A link can be down, then blocked, then down again; it has not worked since the first of these.
    let since = lag.history.reversed().prefix { $0.state.isStopped }.last?.atMs ?? lag.sinceMs
    stoppedSeconds = max(0, Double(reportedAtMs) - Double(since)) / 1000
  }

  /// Whether it is known to be down or blocked now.
  var isStopped: Bool { isCurrent && stoppedSeconds != nil }

  var secondsAtMost: Double { isCurrent ? lag.behindSeconds ?? .infinity : .infinity }

  var subject: Finding.Subject { .init(region: from, to: lag.to) }
}

extension MeshLag.Namespace {
  var subject: Finding.Subject { .init(region: from, to: lag.to, namespace: lag.namespace) }
}

extension LinkLag.State {
  /// Whether the link needs an intervention to continue.
  fileprivate var isStopped: Bool { self == .down || self == .blocked }
}
