import Access
import Catalog
import Credentials
import EventLoops
import Inputs
import MeshHealth
import MetadataStore
import Ownership
import Telemetry

/// The settings that must be the same on all brokers of a region, in a form that an observer may read.
enum SharedSettings {
  static let plainKeys: [String] = """
    authenticationEnabled accessLogOnly authenticateMetricsEndpoint tokenAuthClaim tokenAudienceClaim tlsRoleSource
    openIDRoleClaim authorizationEnabled authenticateOriginalAuthData authorizationAllowWildcardsMatching
    tlsRequireTrustedClientCertOnConnect replicationRequiresClientCertificate brokerClientTlsEnabled
    encryptionRequireOnProducer maxMessageSize maxMessageMetadataSize maxMessagesPerBatch maxUncompressedMessageSize
    brokerDeduplicationEnabled managedLedgerDefaultEnsembleSize managedLedgerDefaultWriteQuorum
    managedLedgerDefaultAckQuorum allowAutoTopicCreation allowAutoTopicCreationType defaultNumPartitions
    allowAutoSubscriptionCreation brokerDeleteInactiveTopicsEnabled brokerDeleteInactiveTopicsMode
    ttlDurationDefaultInSeconds defaultRetentionTimeInMinutes defaultRetentionSizeInMB subscriptionExpirationTimeMinutes
    backlogQuotaDefaultLimitBytes backlogQuotaDefaultLimitSecond backlogQuotaDefaultRetentionPolicy replicationStartAt
    isAllowAutoUpdateSchemaEnabled isSchemaValidationEnforced schemaCompatibilityStrategy delayedDeliveryEnabled
    forceDeleteNamespaceAllowed forceDeleteTenantAllowed publicServiceUrls enableReplicatedSubscriptions
    transactionCoordinatorEnabled
    """.split(whereSeparator: \.isWhitespace).map(String.init)
  /// Lists whose order does not matter.
  static let listKeys: [String] = [
    "tokenAudience", "openIDAllowedTokenIssuers", "openIDAllowedAudiences", "subscriptionTypesEnabled",
  ]
  /// Only operators may read role names, so these are published as fingerprints.
  static let roleKeys: [String] = [
    "superUserRoles", "observerRoles", "proxyRoles", "replicatorRoles", "anonymousUserRole",
  ]

  /// Reads the key files. Blocks.
  /// - Parameter salt: makes the fingerprints useless outside this region.
  static func of(_ configuration: StandaloneConfiguration, salt: UInt64) -> [String: String] {
    let (all, access) = (configuration.settings, configuration.access)
    func fingerprint(_ items: [String]) -> String {
      guard !items.isEmpty else { return "" }
      let bytes = Set(items).sorted().reduce(digest("\(salt)")) { digest(Base64.encode($0) + $1) }.prefix(4)
      return "fingerprint " + bytes.map { String(0x100 | Int($0), radix: 16).dropFirst() }.joined()
    }
    var shared: [String: String] = [:]
    for key in plainKeys { shared[key] = all[key] }
    for key in listKeys { shared[key] = all[key].map { Set(ListText.read($0)).sorted().joined(separator: ",") } }
    for key in roleKeys { shared[key] = all[key].map { fingerprint(ListText.read($0)) } }
    let providers = access.providers.map {
      String(($0.split(separator: ".").last ?? "").lowercased().trimmingPrefix("authenticationprovider"))
    }
    shared["authenticationProviders"] = Set(providers).sorted().joined(separator: ",")
    shared["brokerServicePort"] = configuration.brokerServicePort == nil ? "closed" : "open"
    shared["webServicePort"] = configuration.webServicePort == nil ? "closed" : "open"
    guard access.authenticates else { return shared }
    for (key, sources) in [("tokenSecretKey", access.secretKeys), ("tokenPublicKey", access.publicKeys)] {
      // A file that cannot be read is reported by the reload of the access settings.
      guard let contents = try? SecretSource.list(sources).map(SecretSource.read) else { continue }
      shared[key] = fingerprint(contents.flatMap(base64Keys))
    }
    return shared
  }

  private static func digest(_ text: String) -> [UInt8] { Proof(method: "", secret: text.utf8).fingerprint ?? [] }

  /// The keys in a file, so that PEM and DER forms of one key compare equal.
  private static func base64Keys(_ bytes: [UInt8]) -> [String] {
    let blocks = TextFile.decode(bytes).split(separator: "-----", omittingEmptySubsequences: false)
    let bodies = zip(blocks, blocks.dropFirst()).filter { $0.0.hasPrefix("BEGIN ") }.map(\.1)
    return bodies.isEmpty ? [Base64.encode(bytes)] : bodies.map { $0.filter { !$0.isWhitespace } }
  }
}

/// Keeps a broker's ``SharedSettings`` in the metadata store while it runs, and logs differences from other brokers.
actor SharedSettingsPublisher {
  private var configuration: StandaloneConfiguration
  private let doorkeeper: Doorkeeper
  private let metadata: any MetadataStore
  private let salt: UInt64
  private let logger: Logger
  private var lease: MetadataLease?
  private var published: (settings: [String: String], restorations: Int)?

  init(
    _ configuration: StandaloneConfiguration, _ doorkeeper: Doorkeeper, _ metadata: any MetadataStore, salt: UInt64,
    logger: Logger
  ) {
    self.configuration = configuration
    (self.doorkeeper, self.metadata, self.salt, self.logger) = (doorkeeper, metadata, salt, logger)
  }

  /// Access settings and key files are reloaded while the broker runs, so they are compared again periodically.
  func start(in parts: Assembly, on group: any EventLoopGroup) {
    let task = Task(on: group.next()) {
      while !Task.isCancelled {
        await self.logger.attempt("publish broker settings", level: .debug) { try await self.publish() }
        await pauseUnlessCancelled(for: .seconds(5))
      }
    }
    parts.add("the published settings") { task.cancel() }
  }

  private func publish() async throws {
    configuration.access = doorkeeper.settings
    let settings = try await NIOThreadPool.singleton.runIfActive { [configuration, salt] in
      SharedSettings.of(configuration, salt: salt)
    }
    let restorations = metadata.restorations
    if lease?.isExpired != false || published.map({ $0.restorations != restorations }) == true {
      published = nil
      lease = try await metadata.grantLease(ttl: configuration.metadataStoreSessionTimeout)
    }
    guard published?.settings != settings else { return }
    let key = RegionKeys.settings + configuration.brokerName
    try await metadata.put(key, PolicyJSON.encode(settings), expected: .any, lease: lease)
    published = (settings, restorations)
    for difference in SettingDifference.find(in: try await RegionKeys.publishedSettings(in: metadata)) {
      logger.warning("brokers of the region have different settings", metadata: ["setting": "\(difference)"])
    }
  }
}
