import HTTP
import Bookie
import Inputs
import Ledgers
import MetadataStore

/// What `meridian bookie run` takes from flags and from its configuration file. What each setting is, is told by `settings`.
public struct BookieProcessConfiguration: Sendable {
  /// Address of the metadata store, such as `etcd://10.0.0.1:2379` (`metadataStoreUrl`, `metadataServiceUri`).
  public var metadataStoreURL = ""
  /// How connections to it are encrypted; nil: as the address says.
  public var metadataTLS: EtcdConfiguration.TLS?
  /// The bookie.
  public var bookie: BookieConfiguration
  /// Whether the process audits and repairs ledgers, too (`autoRecoveryDaemonEnabled`).
  public var autoRecoveryDaemonEnabled = true
  /// How it does.
  public var autoRecovery = AutoRecoveryConfiguration()
  /// Where repairs put copies: to be the same as the brokers' settings, whose names are taken besides BookKeeper's.
  public var placement = BookkeeperClientSettings()
  /// Address of the HTTP port (`httpServerHost`).
  public var httpServerHost = "127.0.0.1"
  /// Port for health, metrics and administration; 0 takes a free one; nil: none (`httpServerEnabled`, `httpServerPort`).
  public var httpServerPort: Int? = 8000
  /// The same over TLS, with the bookie's certificate; nil: none (`httpServerTlsPort`).
  public var httpServerTLSPort: Int?
  var http = HTTPServerConfiguration()
  var accessSettings = AccessSettings()
  /// Where it was read from.
  var file: String?
  var isFileEmpty: Bool = false
  /// What overrides the file, also when that is read again.
  var variables: SettingVariables = .none
  /// Whether the warning that it refuses nobody is one line.
  public var isKnownToBeOpen = false
  /// Port for metrics alone, where there is no HTTP port; nil: none (`prometheusStatsHttpPort`).
  public var metricsPort: Int?
  /// Address of that port (`prometheusStatsHttpAddress`).
  public var metricsHost = "0.0.0.0"
  /// Event loops; 0 is one for each core (`numIOThreads`).
  public var numIOThreads = 0
  /// Least severe messages to log.
  public var logLevel = "info"
  /// What the configuration file has and this process does not need.
  public internal(set) var keysWithoutMeaning: [String] = []
  /// The behavior that the configuration file requests and does not get.
  var fileWarnings: [String] = []

  /// A bookie with its data below ./data on BookKeeper's port.
  public init() {
    bookie = BookieConfiguration(bookieID: "", port: 3181, directory: "data")
  }

  /// Reads the configuration file at `path`; what is absent or empty has its default, what is unknown is refused.
  public static func load(_ path: String) throws -> BookieProcessConfiguration {
    try load(path, variables: .none)
  }

  /// The defaults, over them the file if there is one, and over that the variables.
  package static func load(_ path: String?, variables: SettingVariables) throws -> BookieProcessConfiguration {
    guard path != nil || !variables.all.isEmpty else { return fittedDefaults }
    var configuration: BookieProcessConfiguration = try BookieProcessConfiguration(
      ConfigurationFile(path, role: .bookie, variables: variables))
    configuration.file = path
    configuration.variables = variables
    return configuration
  }

  private static var fittedDefaults: BookieProcessConfiguration {
    var defaults: BookieProcessConfiguration = BookieProcessConfiguration()
    MemoryPlan(megabytes: 0).apply(to: &defaults.bookie)
    return defaults
  }

  init(_ file: ConfigurationFile) throws {
    self = Self.fittedDefaults
    let tolerated: [String] = try file.apply(Self.settings, to: &self)
    fileWarnings = file.warnings + tolerated
    keysWithoutMeaning = file.keysWithoutMeaning
    isFileEmpty = file.isEmpty
    if file.emptyPorts.contains("httpServerPort") { httpServerPort = nil }
  }

  /// Checks what the types cannot, and names the bookie by its address if it has no name.
  public mutating func validate() throws {
    guard !metadataStoreURL.isEmpty else {
      throw RegionError(
        "a bookie requires the address of the metadata store; specify --metadata-store-url etcd://host:port")
    }
    guard metadataStoreURL.lowercased().contains("etcd:") else {
      throw RegionError(
        "the metadata store \(SecretText.hide(metadataStoreURL).shown) cannot be shared between processes; use "
          + "etcd://host:port[,host:port]"
      )
    }
    guard !["0.0.0.0", "::"].contains(bookie.host) else {
      throw RegionError(
        "\(bookie.host) is valid as a listen address (--bind-address) but cannot be advertised; set --host "
          + "(advertisedAddress) to an address that other processes can reach")
    }
    if bookie.bookieID.isEmpty {
      guard bookie.port != 0 else {
        throw RegionError("a bookie on an automatically chosen port requires an id; specify --bookie-id")
      }
      bookie.bookieID = "\(bookie.host):\(bookie.port)"
    }
    for port in [bookie.port, httpServerPort ?? metricsPort ?? 0] where !(0...65_535).contains(port) {
      throw RegionError("invalid port \(port): must be between 0 and 65535")
    }
    guard (bookie.tlsCertificatePath == nil) == (bookie.tlsKeyPath == nil) else {
      throw RegionError("set both tlsCertificatePath and tlsKeyStore (the certificate's private key), or neither")
    }
    guard !bookie.tlsClientAuthentication || (bookie.tlsCertificatePath != nil && bookie.tlsTrustPath != nil) else {
      throw RegionError("tlsClientAuthentication needs tlsCertificatePath, tlsKeyStore and tlsTrustStore")
    }
    guard bookie.tlsClientAuthentication || bookie.roles == BookieRoles() else {
      throw RegionError(
        "authorizedRoles and readOnlyRoles require tlsClientAuthentication, because roles are certificate common names")
    }
    guard bookie.roles.readers.isEmpty || !bookie.roles.writers.isEmpty else {
      throw RegionError("readOnlyRoles requires authorizedRoles: otherwise no broker could write")
    }
    guard httpServerTLSPort == nil || bookie.tlsCertificatePath != nil && httpServerPort != nil else {
      throw RegionError(
        "httpServerTlsPort requires tlsCertificatePath, httpServerPort and httpServerEnabled=true")
    }
    try placement.validate()
    guard (metadataTLS?.certificateFilePath == nil) == (metadataTLS?.keyFilePath == nil) else {
      throw RegionError("set both metadataStoreTlsCertificateFilePath and metadataStoreTlsKeyFilePath, or neither")
    }
    try validateDisks()
  }

  /// Checks the thresholds of disks.
  func validateDisks() throws {
    let shares = [bookie.diskUsageWarnThreshold, bookie.diskUsageThreshold, bookie.diskUsageHardThreshold]
    guard shares == shares.sorted() else {
      throw RegionError(
        "diskUsageWarnThreshold, diskUsageThreshold and diskUsageHardThreshold must be in ascending order")
    }
    guard bookie.diskUsageLowWaterMark <= bookie.diskUsageThreshold else {
      throw RegionError("diskUsageLwmThreshold must not be above diskUsageThreshold")
    }
  }
}
