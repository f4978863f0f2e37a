import Backup
import HTTP
import Access
import Admin
import Ownership
import Topics
import Catalog
import Bookie
import GeoReplication
import Inputs
import MetadataStore
import Transport

/// A region in one process, or its broker: what `meridian standalone` and `meridian broker` take from flags and from their
/// configuration file. What each setting is, is told by the tables of `settings`.
public struct StandaloneConfiguration: Sendable {
  /// The region's name: Pulsar's cluster name.
  public var clusterName = "standalone"
  /// Directory of all data.
  public var dataDirectory = "data"
  /// Address on which every port listens.
  public var bindAddress = "0.0.0.0"
  /// Address that clients are told to connect to.
  public var advertisedAddress = "localhost"
  /// Port of the Pulsar binary protocol; 0 takes a free one; nil: none.
  public var brokerServicePort: Int? = 6650
  /// Port of the Pulsar binary protocol over TLS; 0 takes a free one; nil: none.
  public var brokerServicePortTls: Int? = 6651
  /// Port of the admin REST API; 0 takes a free one; nil: none.
  public var webServicePort: Int? = 8080
  /// Port of the admin REST API over TLS; nil: none.
  public var webServicePortTls: Int?
  /// Bytes of the largest request to the admin REST API.
  public var httpMaxRequestSize = 2 << 20
  /// Certificate chain of the TLS ports (PEM); without one, a self-made authority below the data directory issues it.
  public var tlsCertificateFilePath: String?
  /// Its private key (PEM).
  public var tlsKeyFilePath: String?
  /// Certificates that clients and remote regions are checked against (PEM).
  public var tlsTrustCertsFilePath: String?
  /// Refuse TLS clients without a certificate.
  public var tlsRequireTrustedClientCertOnConnect = false
  /// Of the TLS ports.
  public var tlsRules = TLSRules()
  /// Of the admin port, if they are others.
  public var webServiceTlsCiphers: [String] = []
  /// Of connections to regions, brokers, bookies and etcd.
  public var clientTLSRules = TLSRules()
  var accessSettings = AccessSettings()
  /// Limits of the admin ports.
  public var http = HTTPServerConfiguration()
  /// Event loops of the broker; 0 is one for each core.
  public var numIOThreads = 0
  /// Least severe messages to log: trace, debug, info, notice, warning, error.
  public var logLevel = "info"
  /// Limits, defaults of policies and intervals of the broker. What it shares with this configuration is set from here.
  public var broker = BrokerConfiguration(clusterName: "")
  var tieredStorage: TieredStorageConfiguration = TieredStorageConfiguration()
  var backup: BackupSettings = .init()
  var functionsWorker: FunctionsWorkerSettings = FunctionsWorkerSettings()
  var metricsGateway: MetricsGateway = MetricsGateway()
  /// How links to other regions are made.
  public var replication = ReplicationConfiguration()
  /// Namespaces that are made at the start unless they exist.
  public var namespaces: [NamespaceName] = []
  /// Whether topics that clients create by using them are partitioned.
  public var createsPartitionedTopics = false
  /// Their partitions, then.
  public var defaultNumPartitions = 1
  /// How the broker uses bookies.
  public var bookkeeperClient = BookkeeperClientSettings()

  /// Bookies in the process.
  public var numberOfBookies = 3
  /// How they store and repair; names, addresses and directories are the region's to say.
  public var storage = BookieProcessConfiguration()
  /// The memory for buffers and caches, in MiB; 0 for half of the process's limit.
  var memoryBudgetMB: Int = 0

  /// Address of a metadata store that several processes share, for `meridian broker`; nil: the embedded one.
  public var metadataStoreUrl: String?
  /// Certificates that the metadata store's members are checked against (PEM); nil: the system's.
  public var metadataStoreTlsTrustCertsFilePath: String?
  /// The certificate chain shown to the metadata store (PEM).
  public var metadataStoreTlsCertificateFilePath: String?
  /// Its private key (PEM).
  public var metadataStoreTlsKeyFilePath: String?
  package var access: AccessConfiguration {
    get { accessSettings.access }
    set { accessSettings.access = newValue }
  }
  /// Whether the operator has said that it is meant to run without authentication.
  package var isKnownToBeOpen = false
  /// Whether a region without metadata stays closed to clients until it is refilled.
  package var startsClosed: Bool = false
  /// Called when an operator stops the broker through the admin API; nil refuses such requests.
  package var requestShutdown: (@Sendable () -> Void)?
  /// The configuration file.
  var file: String?
  var isFileEmpty: Bool = false
  /// What overrides the file, also when that is read again.
  var variables: SettingVariables = .none
  /// The keys of the plaintext ports that the file closes.
  var closedPorts: [String] = []
  /// When bundles are split and moved.
  var balance = BalanceConfiguration()
  /// Whether metrics are of topics, and not of namespaces.
  var exposeTopicLevelMetricsInPrometheus = true
  var exposeConsumerLevelMetricsInPrometheus = false
  /// Whether the admin ports serve the web console and its API.
  package var consoleEnabled: Bool = true
  /// The regions that console actions send the user's token to.
  var consoleSharedTokenClusters: [String] = []
  /// How long the region keeps a broker's session after the broker died.
  public var metadataStoreSessionTimeout = Duration.seconds(10)

  /// What the configuration file has and this process does not need.
  public internal(set) var keysWithoutMeaning: [String] = []
  /// The behavior that the configuration file requests and does not get.
  var fileWarnings: [String] = []

  /// The defaults of `meridian standalone`.
  public init() {}

  /// Checks what the types cannot.
  public func validate() throws {
    guard broker.defaults.persistence.bookkeeperEnsemble <= numberOfBookies else {
      throw RegionError(
        "managedLedgerDefaultEnsembleSize (\(broker.defaults.persistence.bookkeeperEnsemble)) must not be above numberOfBookies "
          + "(\(numberOfBookies))")
    }
    guard metadataStoreUrl == nil else {
      throw RegionError(
        "`meridian standalone` uses its embedded metadata store; metadataStoreUrl applies only to `meridian broker`")
    }
    try storage.validateDisks()
    try validateBroker()
  }

  /// Bytes that a bookie has to take at once: the largest message, and what stands around it.
  var maximumFrameSize: Int { max(storage.bookie.maximumFrameSize, broker.maxMessageSize + 10_240) }

  /// The bookie with a number, from 1 on, in the process of a region.
  func bookie(_ number: Int) -> BookieConfiguration {
    let directory = "\(dataDirectory)/bookie-\(number)"
    var bookie = storage.bookie
    bookie.bookieID = "bookie-\(number)"
    bookie.host = "127.0.0.1"
    bookie.port = 0
    bookie.journalDirectories = [directory + "/journal"]
    bookie.ledgerDirectories = [directory + "/ledgers"]
    bookie.maximumFrameSize = maximumFrameSize
    return bookie
  }

  /// A port of this region as clients are told it: `host:port`, with an IPv6 address in brackets.
  func advertised(_ port: Int) -> String { "\(HostText(host: advertisedAddress, port: port))" }

  /// How connections to the metadata store are encrypted; nil: as its address says.
  var metadataTLS: EtcdConfiguration.TLS? {
    var tls = EtcdConfiguration.TLS()
    tls.trustCertsFilePath = metadataStoreTlsTrustCertsFilePath
    tls.certificateFilePath = metadataStoreTlsCertificateFilePath
    tls.keyFilePath = metadataStoreTlsKeyFilePath
    return tls == EtcdConfiguration.TLS() ? nil : tls
  }

  /// As `validate`, for a broker whose bookies are elsewhere.
  public func validateBroker() throws {
    guard broker.defaults.persistence.bookkeeperAckQuorum >= 1,
      broker.defaults.persistence.bookkeeperAckQuorum <= broker.defaults.persistence.bookkeeperWriteQuorum,
      broker.defaults.persistence.bookkeeperWriteQuorum <= broker.defaults.persistence.bookkeeperEnsemble
    else {
      throw RegionError(
        "expected managedLedgerDefaultAckQuorum (\(broker.defaults.persistence.bookkeeperAckQuorum)) <= "
          + "managedLedgerDefaultWriteQuorum (\(broker.defaults.persistence.bookkeeperWriteQuorum)) <= "
          + "managedLedgerDefaultEnsembleSize (\(broker.defaults.persistence.bookkeeperEnsemble))")
    }
    // It is part of metadata keys, file names and the names of replicators' cursors.
    guard NamespaceName.isValidPart(clusterName) else {
      throw RegionError("invalid region name \(clusterName.shown); use letters, digits and -=:._")
    }
    guard replication.replicator.window.minimum <= replication.replicator.window.maximum else {
      throw RegionError(
        "replicationStreamWindowMinBytes (\(replication.replicator.window.minimum)) must not be above "
          + "replicationStreamWindowMaxBytes (\(replication.replicator.window.maximum))")
    }
    try bookkeeperClient.validate()
    try tieredStorage.validate(broker.offload)
    _ = try Authenticator(access)
    let listeners = broker.advertisedListeners.map(\.name)
    for name in broker.bindAddresses.map(\.name) + (listeners.isEmpty ? [] : [broker.internalListenerName])
    where !name.isEmpty && !listeners.contains(name) {
      throw RegionError(
        "listener \(name.shown) is referenced by bindAddresses or internalListenerName but missing from "
          + "advertisedListeners")
    }
    try validatePorts()
    guard (tlsCertificateFilePath == nil) == (tlsKeyFilePath == nil) else {
      throw RegionError("set both tlsCertificateFilePath and tlsKeyFilePath, or neither")
    }
    try checkCertificates()
    guard (metadataStoreTlsCertificateFilePath == nil) == (metadataStoreTlsKeyFilePath == nil) else {
      throw RegionError("set both metadataStoreTlsCertificateFilePath and metadataStoreTlsKeyFilePath, or neither")
    }
  }

  /// Refuses certificates that the TLS port could not use, before anything is started for it.
  private func checkCertificates() throws {
    guard tlsCertificateFilePath != nil else { return }
    var tls = TLSConfiguration(
      certificateChainFile: tlsCertificateFilePath, privateKeyFile: tlsKeyFilePath,
      trustRootsFile: tlsTrustCertsFilePath)
    (tls.verification, tls.rules) = (.none, tlsRules)
    do {
      _ = try TLSContext(tls, role: .server)
    } catch {
      throw RegionError("failed to load the TLS port's certificates: \(error)")
    }
  }
}
