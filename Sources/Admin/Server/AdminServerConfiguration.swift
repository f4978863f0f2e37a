import AdminAPI
import HTTP
import Ownership
import Access
import Catalog
import EventLoops
import Transport

/// How an admin server listens and what it says about its region.
public struct AdminServerConfiguration: Sendable {
  /// Address to listen on.
  public var host = "127.0.0.1"
  /// Port; 0: any free one (`webServicePort`).
  public var port = 8080
  /// Whether `port` is opened; without it a broker's admin API is served over TLS only.
  public var servesPlaintext: Bool = true
  /// Port for TLS; nil: none; 0: any free one (`webServicePortTls`).
  public var tlsPort: Int?
  /// Certificates for the TLS port.
  public var tls: TLSConfiguration?
  /// Largest body of a request, in bytes; beyond it the answer is 413.
  public var maximumBodySize = 2 << 20
  /// The other limits.
  public var http = HTTPServerConfiguration()
  /// What holds where no policy is set.
  public var defaults = PolicyDefaults()
  /// Decides what each caller may do.
  package var doorkeeper = Doorkeeper()
  /// Host and port of this broker as other processes reach its admin API, for `/brokers`; nil: host and port of the server.
  public var brokerID: String?
  /// Where calls for functions and connectors are forwarded; nil: they are refused.
  package var functionsWorkers: FunctionsWorkers?
  /// The workers' package store, which they read from `/brokers/internal-configuration`.
  package var functionPackageStoreURI: String?
  /// How bundles are split.
  package var balance = BalanceConfiguration()
  /// Whether metrics are of topics, and not of namespaces (`exposeTopicLevelMetricsInPrometheus`).
  public var showsTopicMetrics = true
  /// Whether they are of consumers too (`exposeConsumerLevelMetricsInPrometheus`).
  public var showsConsumerMetrics = false
  /// Whether the web console and its API are served (`consoleEnabled`).
  package var consoleEnabled: Bool = true
  /// The processes whose metrics this broker passes on (`metricsGatewayTargets`).
  package var metricsGateway: MetricsGateway = MetricsGateway()
  /// Which life of the region this is.
  public var incarnation: UInt64 = 1
  /// Meridian's version, as reported by `/brokers/version`, the metrics and `meridian --version`.
  public var version: String = Release.version
  /// Bookies that must take entries for the region to be healthy (`managedLedgerDefaultWriteQuorum`).
  public var writeQuorum = 1
  /// How long a health check waits for each part of the region.
  public var healthCheckTimeout = TimeAmount.seconds(4)
  /// Settings told at `/brokers/configuration/runtime`.
  public var runtimeConfiguration: @Sendable () -> [String: String] = { [:] }
  /// Address of the region's metadata store, told at `/brokers/internal-configuration`.
  public var metadataStoreURL = ""

  /// The defaults.
  public init() {}
}
