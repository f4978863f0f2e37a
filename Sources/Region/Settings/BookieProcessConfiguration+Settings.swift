import Inputs
import Ledgers
import MetadataStore

extension BookieProcessConfiguration {
  typealias BookieSetting = Setting<BookieProcessConfiguration>

  /// Every setting of a bookie process. Of two that are about the same thing, the later one in the list has the last word.
  static let settings: [BookieSetting] = [
    identitySettings, tlsSettings, httpSettings, doorSettings, policySettings, placementSettings, storageSettings,
  ].flatMap { $0 }

  private static let identitySettings: [BookieSetting] = [
    BookieSetting(
      "metadataStoreUrl", "URL of the region's shared metadata store: etcd://host:port[,host:port][/root].",
      show: { SecretText.hide($0.metadataStoreURL) }, read: { $0.metadataStoreURL = $1 }),
    metadataFile(
      "metadataStoreTlsTrustCertsFilePath", \.trustCertsFilePath,
      "CA certificates (PEM) used to verify the metadata store."),
    metadataFile(
      "metadataStoreTlsCertificateFilePath", \.certificateFilePath,
      "Client certificate chain (PEM) presented to the metadata store."),
    metadataFile(
      "metadataStoreTlsKeyFilePath", \.keyFilePath,
      "Private key (PEM) of the client certificate for the metadata store."),
    .milliseconds(
      "metadataStoreSessionTimeoutMillis", \.bookie.registrationTTL,
      "Session timeout, in milliseconds, after which a failed bookie is removed from the list of available bookies."),
    .text("bookieId", \.bookie.bookieID, "Permanent id of the bookie; defaults to address:port."),
    .host(
      "advertisedAddress", \.bookie.host,
      "Host name or IP address at which brokers and other bookies reach this bookie."),
    BookieSetting(
      "bindAddress", "Address to listen on, if different from the advertised address; 0.0.0.0 means all interfaces.",
      show: { $0.bookie.bindAddress ?? $0.bookie.host }, read: { $0.bookie.bindAddress = try HostText.readName($1) }),
    .integer("bookiePort", \.bookie.port, 0...65_535, "Port for the BookKeeper protocol."),
    BookieSetting(
      "networkLocation", "Failure domain of the bookie, such as /zone-a/rack-3.",
      show: { $0.bookie.networkLocation ?? "" }, read: { $0.bookie.networkLocation = $1 }),
    .directories(
      "journalDirectories", \.bookie.journalDirectories,
      "Journal directories, ideally on dedicated disks; their number and order must not change."),
    .directories(
      "ledgerDirectories", \.bookie.ledgerDirectories,
      "Entry log directories; the first one also stores the index."),
    .integer(
      "numIOThreads", \.numIOThreads, 0...1024,
      "Number of event loop threads; 0 means one per CPU core up to four, and three quarters of more cores."),
    BookieSetting(
      "logLevel", "Minimum log level: trace, debug, info, notice, warning or error.",
      show: { $0.logLevel }, read: { $0.logLevel = try LogLevelText.read($1) }),
    .flag(
      "autoRecoveryDaemonEnabled", \.autoRecoveryDaemonEnabled,
      "Run auto-recovery in this process, to audit and repair the region's ledgers."),
  ]

  private static let httpSettings: [BookieSetting] = [
    .host("httpServerHost", \.httpServerHost, "Listen address for the health, metrics and admin HTTP endpoints."),
    BookieSetting(
      "httpServerPort", "Port for the health, metrics and admin HTTP endpoints.",
      show: { $0.httpServerPort.map { "\($0)" } ?? "" },
      read: { $0.httpServerPort = try SettingNumber.read($1, 0...65_535) }),
    BookieSetting(
      "httpServerEnabled", "Enable the HTTP server for health, metrics and administration.",
      show: { "\($0.httpServerPort != nil)" },
      read: { $0.httpServerPort = try BooleanText.read($1) ? $0.httpServerPort ?? 8000 : nil }),
    BookieSetting(
      "prometheusStatsHttpPort", "Port that serves only metrics, used when the admin HTTP server is disabled.",
      show: { $0.metricsPort.map { "\($0)" } ?? "" },
      read: { $0.metricsPort = try SettingNumber.read($1, 0...65_535) }),
    .host("prometheusStatsHttpAddress", \.metricsHost, "Listen address of the metrics-only port."),
  ]

  private static let doorSettings: [BookieSetting] =
    AccessSettings.ofBookie.map { $0.of(\BookieProcessConfiguration.accessSettings) }
    + PortSettings.arrivals.map { $0.of(\BookieProcessConfiguration.bookie.arrivals) }
    + PortSettings.http.map { $0.of(\BookieProcessConfiguration.http) }

  private static let policySettings: [BookieSetting] = [
    BookieSetting(
      "ensemblePlacementPolicy",
      "BookKeeper class name of the replica placement policy: rack-aware, region-aware or default.", read: setPolicy)
  ]

  /// Where repairs put copies.
  private static let placementSettings: [BookieSetting] = BookkeeperClientSettings.placementSettings.map {
    $0.of(\BookieProcessConfiguration.placement)
  }

  /// BookKeeper's names of classes, with or without their packages.
  @Sendable private static func setPolicy(_ configuration: inout BookieProcessConfiguration, _ name: String) throws {
    let known: [String: (rack: Bool, region: Bool)] = [
      "RackawareEnsemblePlacementPolicy": (true, false), "RegionAwareEnsemblePlacementPolicy": (false, true),
      "DefaultEnsemblePlacementPolicy": (false, false),
    ]
    guard let policy = known[name.split(separator: ".").last.map(String.init) ?? ""] else {
      throw InputError("unknown placement policy \(name.shown)", write: known.keys.sorted().joined(separator: ", "))
    }
    configuration.placement.bookkeeperClientRackawarePolicyEnabled = policy.rack
    configuration.placement.bookkeeperClientRegionawarePolicyEnabled = policy.region
  }

  private static func metadataFile(
    _ name: String, _ path: WritableKeyPath<EtcdConfiguration.TLS, String?> & Sendable, _ meaning: String
  ) -> BookieSetting {
    BookieSetting(
      name, meaning, show: { $0.metadataTLS?[keyPath: path] ?? "" },
      read: {
        var tls = $0.metadataTLS ?? EtcdConfiguration.TLS()
        tls[keyPath: path] = try PathText.read($1)
        $0.metadataTLS = tls
      })
  }
}
