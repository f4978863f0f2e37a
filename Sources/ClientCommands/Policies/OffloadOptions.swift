import Bytes
import Catalog
import Commands
import Inputs
import JSONCoding

/// A duration, or `-1` for never.
struct OffloadTimeArgument: InputArgument {
  let seconds: Int64

  init(reading argument: String) throws(InputError) {
    seconds = try argument.trimmed == "-1" ? -1 : RelativeTime(reading: argument).seconds
  }

  var milliseconds: Int64 { seconds < 0 ? -1 : min(seconds, .max / 1000) * 1000 }
}

struct OffloadSizeOptions: PolicyOptions {
  @Option(name: .shortAndLong, help: "Size of the newest data to keep only on bookies, such as 10G; -1 unsets it.")
  var size: ByteLimitArgument

  var body: JSONValue { .integer(size.count) }
}

struct OffloadAgeOptions: PolicyOptions {
  @Option(name: .shortAndLong, help: "Time after which a closed ledger is offloaded, such as 12h; -1 unsets it.")
  var time: OffloadTimeArgument

  var body: JSONValue { .integer(time.seconds) }
}

struct OffloadLagOptions: PolicyOptions {
  @Option(name: .shortAndLong, help: "Time that bookies keep an offloaded ledger, such as 4h; -1 never deletes it.")
  var lag: OffloadTimeArgument

  var body: JSONValue { .integer(lag.milliseconds) }
}

/// The options of `pulsar-admin namespaces set-offload-policies`.
struct OffloadPolicyOptions: PolicyOptions {
  @Option(name: .shortAndLong, help: "Driver: aws-s3, S3, google-cloud-storage, azureblob or filesystem.")
  var driver: String?
  @Option(name: .shortAndLong, help: "Bucket, or Azure container.") var bucket: String?
  @Option(name: [.customShort("r"), .customLong("bucket-region")], help: "Region of the bucket, such as eu-west-1.")
  var bucketRegion: String?
  @Option(name: .shortAndLong, help: "URL of the store, if it is not the provider's default.") var endpoint: String?
  @Option(help: "Directory for the filesystem driver, as an absolute path on the brokers.") var directory: String?
  @Option(name: [.customShort("i"), .customLong("aws-id")], help: "Access key ID, or Azure account name.")
  var keyID: String?
  @Option(name: [.customShort("s"), .customLong("aws-secret")], help: "Secret access key, or Azure account key.")
  var secret: String?
  @Option(help: "File that contains the secret key, which keeps it out of the process list.") var secretFile: String?
  @Option(
    name: [.customLong("offloadAfterThreshold"), .customLong("oat", withSingleDash: true)],
    help: "Size of the newest data to keep only on bookies, such as 10G; -1 means no limit.")
  var size: ByteLimitArgument?
  @Option(
    name: [.customLong("offloadAfterThresholdInSeconds"), .customLong("oats", withSingleDash: true)],
    help: "Time after which a closed ledger is offloaded, such as 12h; -1 means never.")
  var age: OffloadTimeArgument?
  @Option(
    name: [.customLong("offloadAfterElapsed"), .customLong("oae", withSingleDash: true)],
    help: "Time that bookies keep an offloaded ledger, such as 4h; -1 never deletes it.")
  var lag: OffloadTimeArgument?
  @Option(
    name: [.customLong("offloadedReadPriority"), .customLong("orp", withSingleDash: true)],
    help: "Which copy to read while both exist: tiered-storage-first or bookkeeper-first.")
  var priority: String?

  var body: JSONValue {
    get throws {
      let kind: OffloadDriver? = try driver.map { try OffloadDriver(reading: $0) }
      let key: String? = try secretFile.map { String(try TextFile.read($0).trimmed) } ?? secret
      var texts: [String: String?] = [
        OffloadFields.driver: driver, OffloadFields.directory: directory.map { "file://\($0)" },
        OffloadFields.keyID: keyID, OffloadFields.keySecret: key,
        OffloadFields.readPriority: try priority.map { try OffloadFields.jsonName(ofReadPriority: $0) },
      ]
      for (setting, text) in [("Bucket", bucket), ("Region", bucketRegion), ("ServiceEndpoint", endpoint)] {
        texts[kind?.keys(setting).first ?? "managedLedgerOffload\(setting)"] = text
      }
      var fields: NameMap<JSONValue> = [:]
      for (name, text) in texts { fields[name] = text.map(JSONValue.string) }
      fields[OffloadFields.thresholdBytes] = size.map { .integer($0.count) }
      fields[OffloadFields.thresholdSeconds] = age.map { .integer($0.seconds) }
      fields[OffloadFields.deletionLagMs] = lag.map { .integer($0.milliseconds) }
      guard !fields.isEmpty else { throw ValidationError("specify at least one setting, such as --driver") }
      return .object(fields)
    }
  }
}
