import Credentials
import EventLoops
import Transport

/// Limits and timings of a region's outgoing replication. Names in parentheses are Pulsar's for the same setting.
public struct ReplicationConfiguration: Sendable {
  /// Which language links speak.
  public enum LinkProtocol: Sendable {
    /// Meridian's with a region of ours, Pulsar's with anything else.
    case automatic
    /// Always Pulsar's.
    case pulsar
  }

  /// Timings and windows of each topic's replicator.
  public var replicator = ReplicatorState.Configuration()
  /// The upper limit of the bytes that all streams of one link have in flight (`replicationMaxInFlightBytes`).
  public var maxInFlightBytes: Int = 256 << 20
  /// The queueing that backlogs may cause while they compete with other traffic (`replicationTargetQueueDelayMillis`).
  public var queueDelayMillis: Int64 = BudgetState.defaultQueueDelay.nanoseconds / 1_000_000
  /// Entries read at once (`dispatcherMaxReadBatchSize`).
  public var maxReadEntries: Int = 1000
  /// Time between two heartbeats of a link.
  public var heartbeatInterval: TimeAmount = .seconds(1)
  /// A link without an answer for so long is down.
  public var heartbeatTimeout: TimeAmount = .seconds(5)
  /// Whether the system sends again what was lost within a second after a path is back. Where it may wait longer, a link that is
  /// silent for a moment makes new connections beside the old ones.
  public var isResentSoon = Connection.canLimitRetransmission
  /// Pauses between attempts to connect a link. One connection for each region tries, so that even short ones are no burden.
  public var reconnectBackoff = BackoffPolicy(initial: .milliseconds(100), maximum: .seconds(1), jitter: 0.5)
  /// Time for a TCP connection, for its TLS handshake, and for the first answer: each.
  public var connectionTimeout: TimeAmount = .seconds(5)
  /// Time for an answer to a request of the control path.
  public var requestTimeout: TimeAmount = .seconds(15)
  /// Failed attempts in a row to go on after which a topic counts as blocked.
  public var failuresUntilBlocked: Int = 3
  /// Certificates for clusters whose record names none (`brokerClientTrustCertsFilePath` and its like).
  public var tls: TLSConfiguration?
  /// Who this region says it is to clusters whose record does not say.
  package var credential: @Sendable () -> ClientCredential? = { nil }
  /// The regions that were joined with `meridian join`.
  package var peers: LinkPeers?
  /// The CAs that are announced to peers; nil for those of the broker's trust file (`replicationCaFilePath`).
  package var announcedAuthoritiesFile: String?
  /// How long a peer's CA remains trusted after the peer has stopped announcing it (`replicationCaOverlapSeconds`).
  package var authorityOverlap: Duration = .seconds(3600)
  /// Whether every link is TLS; otherwise the cluster's record says it (`brokerClientTlsEnabled`).
  public var isEncrypted = false
  /// Which language links speak.
  public var linkProtocol: LinkProtocol = .automatic
  /// How links compress at startup (`linkCompression`).
  package var compression: LinkCompression = .auto
  /// Whether missing topics are created in Pulsar clusters (`createTopicToRemoteClusterForReplication`).
  public var createsRemoteTopics: Bool = true

  /// The defaults.
  public init() {}
}
