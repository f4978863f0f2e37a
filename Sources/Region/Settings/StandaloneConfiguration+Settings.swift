import Admin
import Inputs
import Transport

extension StandaloneConfiguration {
  typealias RegionSetting = Setting<StandaloneConfiguration>

  /// Every setting of a region and of its broker.
  static let settings: [RegionSetting] = [
    addressSettings, listenerSettings, loadSettings, splitSettings, tlsSettings, doorSettings, metadataSettings,
    topicSettings,
    policySettings, backlogSettings,
    rateSettings, deliverySettings, ledgerSettings, offloadSettings, clientSettings, functionSettings,
    transactionSettings,
  ].flatMap { $0 }

  private static let doorSettings: [RegionSetting] =
    AccessSettings.ofBroker.map { $0.of(\StandaloneConfiguration.accessSettings) }
    + PortSettings.arrivals.map { $0.of(\StandaloneConfiguration.broker.arrivals) }
    + PortSettings.http.map { $0.of(\StandaloneConfiguration.http) }

  private static let functionSettings: [RegionSetting] = FunctionsWorkerSettings.settings.map {
    $0.of(\StandaloneConfiguration.functionsWorker)
  }

  private static let transactionSettings: [RegionSetting] = [
    .flag("transactionCoordinatorEnabled", \.broker.transactionCoordinatorEnabled, "Let clients use transactions."),
    .limit(
      "maxActiveTransactionsPerCoordinator", \.broker.maxActiveTransactionsPerCoordinator,
      "Maximum number of unfinished transactions at each of the region's four coordinators; 0 means no limit."),
    .limit(
      "maxActiveTransactionsPerRole", \.broker.maxActiveTransactionsPerRole,
      "Maximum number of unfinished transactions of one authenticated role at each coordinator; 0 means no limit."),
    .duration(
      "maxTransactionTimeoutSeconds", \.broker.maxTransactionTimeout, .seconds(1), 1,
      "Longest timeout, in seconds, that a client may set for a transaction."),
  ]

  /// How bookies are used.
  private static let clientSettings: [RegionSetting] = BookkeeperClientSettings.settings.map {
    $0.of(\StandaloneConfiguration.bookkeeperClient)
  }

  /// Those of the bookies in the process of a region.
  static let bookieSettings: [RegionSetting] = [countSettings, storageSettings].flatMap { $0 }

  private static let countSettings: [RegionSetting] = [
    .integer("numberOfBookies", \.numberOfBookies, 1...64, "Number of bookies that run inside a standalone process.")
  ]

  private static let storageSettings: [RegionSetting] = BookieProcessConfiguration.storageSettings.map {
    $0.of(\StandaloneConfiguration.storage)
  }

  private static let addressSettings: [RegionSetting] = [
    .text("clusterName", \.clusterName, "Name of the region (the cluster name in Pulsar)."),
    .path("dataDirectory", \.dataDirectory, "Directory in which all data is stored."),
    .host("bindAddress", \.bindAddress, "Listen address for all ports."),
    .host("advertisedAddress", \.advertisedAddress, "Host name or IP address advertised to clients."),
    RegionSetting(
      "publicServiceUrls",
      "URLs at which applications reach this region, such as those of its proxy. A failover sends clients to them.",
      show: { PublicAddressText.text($0.broker.publicAddress) },
      read: { $0.broker.publicAddress = try PublicAddressText.read($1) }),
    .flag(
      "startClosed", \.startsClosed,
      "If the region starts without metadata, keep it closed to clients until `meridian replication refill` ends."),
    .port(
      "brokerServicePort", \.brokerServicePort, "Plaintext port for Pulsar clients; disabled if empty or set to off."),
    .port(
      "brokerServicePortTls", \.brokerServicePortTls,
      "TLS port for Pulsar clients and other regions; disabled if set to off."),
    .port("webServicePort", \.webServicePort, "Plaintext port of the admin API; disabled if empty or set to off."),
    .port("webServicePortTls", \.webServicePortTls, "TLS port of the admin API; disabled unless set."),
    RegionSetting(
      "httpMaxRequestSize", "Maximum size, in bytes, of an admin API request; -1 means 2 MiB.",
      show: { "\($0.httpMaxRequestSize)" },
      read: {
        let size = try SettingNumber.read($1, -1...1_073_741_824)
        $0.httpMaxRequestSize = size > 0 ? size : 2_097_152
      }),
    .flag(
      "exposeTopicLevelMetricsInPrometheus", \.exposeTopicLevelMetricsInPrometheus,
      "Expose per-topic series in /metrics; if false, metrics are aggregated per namespace."),
    .flag(
      "exposeConsumerLevelMetricsInPrometheus", \.exposeConsumerLevelMetricsInPrometheus,
      "Expose per-consumer series in /metrics."),
    .flag(
      "consoleEnabled", \.consoleEnabled,
      "Serve the web console at /console and its API at /meridian/v1/console on the admin ports."),
    .list(
      "consoleSharedTokenClusters", \.consoleSharedTokenClusters,
      "Regions that accept this region's tokens. Console actions send them the user's token, over verified TLS only."),
    RegionSetting(
      "metricsGatewayTargets",
      "HTTP URLs of the bookies, proxies and etcd members whose metrics observers may read through this broker.",
      show: { $0.metricsGateway.text }, read: { $0.metricsGateway = try MetricsGateway($1) }),
    .integer(
      "numIOThreads", \.numIOThreads, 0...1024,
      "Number of event loop threads; 0 means one per CPU core up to four, and three quarters of more cores."),
    RegionSetting(
      "logLevel", "Minimum log level: trace, debug, info, notice, warning or error.",
      show: { $0.logLevel }, read: { $0.logLevel = try LogLevelText.read($1) }),
  ]

  private static let metadataSettings: [RegionSetting] = [
    RegionSetting(
      "metadataStoreUrl", "URL of the region's shared metadata store: etcd://host:port[,host:port][/root].",
      show: { $0.metadataStoreUrl.map(SecretText.hide) ?? "" }, read: { $0.metadataStoreUrl = $1 }),
    .file(
      "metadataStoreTlsTrustCertsFilePath", \.metadataStoreTlsTrustCertsFilePath,
      "CA certificates (PEM) used to verify the metadata store."),
    .file(
      "metadataStoreTlsCertificateFilePath", \.metadataStoreTlsCertificateFilePath,
      "Client certificate chain (PEM) presented to the metadata store."),
    .file(
      "metadataStoreTlsKeyFilePath", \.metadataStoreTlsKeyFilePath,
      "Private key (PEM) of the client certificate for the metadata store."),
    .duration(
      "metadataStoreSessionTimeoutMillis", \.metadataStoreSessionTimeout, .milliseconds(1), 1000,
      "Session timeout, in milliseconds, after which another broker may take over from a failed broker."),
  ]
}
