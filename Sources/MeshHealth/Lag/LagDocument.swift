import Catalog
import Statistics

/// What `meridian lag --json` prints; docs/reference/lag-output.md describes every field.
public struct LagDocument: Encodable, Sendable {
  /// Fields are only ever added within a version.
  public let schemaVersion = 1
  /// `OK`, `WARN`, `CRIT` or `UNKNOWN`.
  public let verdict: String
  /// When the question was asked, in milliseconds since 1970.
  public let asOfMs: Int64
  /// The link that is furthest behind.
  public let worst: MeshLag.Link?
  /// Every region.
  public let regions: [MeshLag.Region]
  /// Every link.
  public let links: [MeshLag.Link]
  /// Every namespace that is replicated, for each link.
  public let namespaces: [MeshLag.Namespace]
  let losses: [MessageLoss]
  let silentSources: [SilentSource]
  let retentionNotices: [RetentionNotice]
  let withheld: [WithheldNotice]?
  let epochShortages: [EpochShortage]?
  let renumberings: [Renumbering]?
  let addressProblems: [AddressProblem]?
  let copies: [CopyHealth]?
  let audits: [LinkAudit]?
  let autoFailover: [AutoFailoverHealth]?
  let blockedRelays: [BlockedRelay]?
  let destinationGaps: [DestinationGaps]?
  let quorums: [RegionQuorum]?
  let missingClients: [ClientArrival]?
  let abandonedTransactions: [AbandonedTransaction]?
  let refusedReplicators: [ReplicatorRefusal]?
  let missingTopics: [MissingTopic]?
  let backups: [BackupHealth]?
  let subscriptions: MeshSubscriptions?

  /// The document of one moment.
  public init(lag: MeshLag, verdict: MeshLag.Verdict) {
    self.verdict = verdict.name
    asOfMs = lag.asOfMs
    worst = lag.worst
    regions = lag.regions
    links = lag.links
    namespaces = lag.namespaces
    (losses, silentSources, retentionNotices) = (lag.losses, lag.silentSources, lag.notices)
    epochShortages = lag.epochShortages.isEmpty ? nil : lag.epochShortages
    (copies, audits) = (lag.copies.isEmpty ? nil : lag.copies, lag.audits.isEmpty ? nil : lag.audits)
    renumberings = lag.renumberings.isEmpty ? nil : lag.renumberings
    addressProblems = lag.addressProblems.isEmpty ? nil : lag.addressProblems
    autoFailover = lag.autoFailover.isEmpty ? nil : lag.autoFailover
    withheld = lag.withheld.isEmpty ? nil : lag.withheld
    blockedRelays = lag.blockedRelays.isEmpty ? nil : lag.blockedRelays
    destinationGaps = lag.destinationGaps.isEmpty ? nil : lag.destinationGaps
    quorums = lag.quorums.isEmpty ? nil : lag.quorums
    missingClients = lag.missingClients.isEmpty ? nil : lag.missingClients
    abandonedTransactions = lag.abandonedTransactions.isEmpty ? nil : lag.abandonedTransactions
    refusedReplicators = lag.refusedReplicators.isEmpty ? nil : lag.refusedReplicators
    missingTopics = lag.missingTopics.isEmpty ? nil : lag.missingTopics
    backups = lag.backups.isEmpty ? nil : lag.backups
    subscriptions = lag.subscriptions
  }
}
