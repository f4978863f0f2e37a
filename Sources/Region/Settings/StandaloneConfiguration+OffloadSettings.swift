import Catalog
import Inputs
import ObjectStore
import Offload

extension StandaloneConfiguration {
  /// Tiered storage.
  static let offloadSettings: [RegionSetting] = [placeSettings, scheduleSettings, credentialSettings, engineSettings]
    .flatMap { $0 }

  /// A setting that an offload policy overrides.
  /// - Parameter key: the policy's name for it, if that differs.
  private static func field(
    _ name: String, as key: String? = nil, default standard: String = "", _ meaning: String,
    check: @escaping @Sendable (String) throws -> String = { $0 }
  ) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { $0.broker.offload[key ?? name] ?? standard },
      read: { $0.broker.offload[key ?? name] = try check($1) })
  }

  private static func limit(_ text: String) throws -> String { "\(try SettingNumber.read(text, Int.min...Int.max))" }

  private static let placeSettings: [RegionSetting] =
    [
      field(
        OffloadFields.driver, "Tiered storage driver: aws-s3, S3, google-cloud-storage, azureblob or filesystem."
      ) { try OffloadDriver(reading: $0).rawValue },
      field(OffloadFields.directory, "Directory for the filesystem driver, as file:///dir. All brokers must share it.")
      {
        try OffloadPlace(fileSystemURI: $0).identifier
      },
    ]
    + bucketSettings("s3ManagedLedgerOffload", "the aws-s3 and S3 drivers")
    + bucketSettings("gcsManagedLedgerOffload", "the google-cloud-storage driver")
    + bucketSettings("managedLedgerOffload", "azureblob, and for any driver whose own setting is empty")

  private static func bucketSettings(_ prefix: String, _ drivers: String) -> [RegionSetting] {
    [
      field("\(prefix)Bucket", "Bucket or container for \(drivers)."),
      field("\(prefix)Region", "Region of the bucket for \(drivers)."),
      field("\(prefix)ServiceEndpoint", "URL of the store for \(drivers); empty means the provider's default.") {
        try OffloadPlace.checked(endpoint: $0)
      },
    ]
  }

  private static let scheduleSettings: [RegionSetting] = [
    field(
      "managedLedgerOffloadAutoTriggerSizeThresholdBytes", as: OffloadFields.thresholdBytes, default: "-1",
      "Bytes of a topic's newest data to keep only on bookies; older ledgers are offloaded. -1 means no limit.",
      check: limit),
    field(
      OffloadFields.thresholdSeconds, default: "-1",
      "Seconds after which a closed ledger is offloaded; -1 means never.", check: limit),
    field(
      "managedLedgerOffloadDeletionLagMs", as: OffloadFields.deletionLagMs,
      default: "\(OffloadPolicy.defaultDeletionLagMs)",
      "Milliseconds that bookies keep a ledger after its offloaded copy is verified; -1 never deletes it.", check: limit
    ),
    field(
      "managedLedgerDataReadPriority", as: OffloadFields.readPriority, default: "tiered-storage-first",
      "Which copy of a ledger is read while both exist: tiered-storage-first or bookkeeper-first."
    ) { try WordText.read($0, of: OffloadFields.readPriorities) },
  ]

  private static let credentialSettings: [RegionSetting] = [
    .file(
      "managedLedgerOffloadCredentialsFile", \.tieredStorage.credentialsFile,
      "File with the broker's credentials for the object store; if empty, they come from the environment."),
    .text(
      OffloadFields.keyID, \.tieredStorage.keyID, "ID of the broker's access key, in place of a credentials file."),
    RegionSetting(
      OffloadFields.keySecret, "Secret of the access key in s3ManagedLedgerOffloadCredentialId.",
      show: { $0.tieredStorage.keySecret.isEmpty ? "" : "***" }, read: { $0.tieredStorage.keySecret = $1 }),
    .file(
      "s3ManagedLedgerOffloadWebIdentityTokenFile", \.tieredStorage.webIdentityTokenFile,
      "File with a web identity token, which is exchanged for credentials of s3ManagedLedgerOffloadRole."),
    field(
      OffloadFields.role,
      "ARN of the role that the broker assumes, with its web identity token or its other credentials."),
    .text(
      "s3ManagedLedgerOffloadRoleSessionName", \.tieredStorage.roleSessionName,
      "Session name for s3ManagedLedgerOffloadRole."),
    RegionSetting(
      "s3ManagedLedgerOffloadInstanceMetadataUrl",
      "URL of the EC2 instance metadata service. Instance credentials are used only if this is set.",
      show: { $0.tieredStorage.instanceMetadataURL },
      read: { $0.tieredStorage.instanceMetadataURL = try OffloadPlace.checked(endpoint: $1) }),
    RegionSetting(
      "s3ManagedLedgerOffloadAddressing", "Where S3 requests specify the bucket: automatic, path or virtual-host.",
      show: { $0.tieredStorage.addressing.rawValue },
      read: {
        let word: String = try WordText.read($1, of: ["automatic", "path", "virtual-host"])
        $0.tieredStorage.addressing = ObjectStoreConfiguration.Addressing(rawValue: word) ?? .automatic
      }),
    .file(
      "managedLedgerOffloadTlsTrustCertsFilePath", \.tieredStorage.trustedCertificatesPath,
      "CA certificates (PEM) used to verify object stores; if empty, the system's are used."),
    .flag(
      "managedLedgerOffloadUseProxyVariables", \.tieredStorage.usesProxyVariables,
      "Reach object stores through the proxies in HTTPS_PROXY and HTTP_PROXY, except for the hosts in NO_PROXY."),
  ]

  private static let engineSettings: [RegionSetting] = [
    .integer(
      "managedLedgerOffloadMaxThreads", \.tieredStorage.engine.concurrentUploads, 1...256,
      "Maximum number of ledgers that a broker uploads to one store at the same time."),
    RegionSetting(
      "managedLedgerOffloadMaxBytesPerSecond",
      "Maximum rate, in bytes per second, at which a broker uploads and verifies ledgers; 0 means no limit.",
      show: { "\($0.tieredStorage.engine.uploadBytesPerSecond ?? 0)" },
      read: {
        let rate: Int = try SettingNumber.read($1, 0...(1 << 40))
        $0.tieredStorage.engine.uploadBytesPerSecond = rate == 0 ? nil : rate
      }),
    .megabytes(
      "managedLedgerOffloadCacheSizeMB", \.tieredStorage.engine.cacheBytes,
      "Memory, in MiB, for data that was read from tiered storage."),
    .integer(
      "managedLedgerOffloadReadAheadBytes", \.tieredStorage.engine.readAheadBytes, 0...(1 << 30),
      "Bytes fetched from tiered storage ahead of a sequential reader; 0 disables read-ahead."),
    .duration(
      "managedLedgerOffloadSweepIntervalSeconds", \.tieredStorage.sweepInterval, .seconds(1), 1,
      "Interval, in seconds, at which the leader deletes orphaned objects and unfinished uploads."),
    .integer(
      "managedLedgerOffloadSweepGraceMs", \.tieredStorage.engine.sweepGraceMs, 0...(1 << 40),
      "Minimum age, in milliseconds, of an orphaned object or unfinished upload before it is deleted."),
    RegionSetting(
      "backupIntervalSeconds", "Interval, in seconds, at which brokers add to each backup.",
      show: { SettingNumber.text($0.backup.interval, in: .seconds(1)) },
      read: { $0.backup.interval = SettingNumber.time(try SettingNumber.readFraction($1, 0.1...3600), in: .seconds(1)) }
    ),
  ]
}
