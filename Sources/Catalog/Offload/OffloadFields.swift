import Bytes
import Inputs
import JSONCoding

/// The offload settings of one level (broker, namespace or topic), under the keys of Pulsar's `OffloadPolicies`.
package struct OffloadFields: Hashable, Sendable {
  package static let driver: String = "managedLedgerOffloadDriver"
  package static let directory: String = "fileSystemURI"
  package static let thresholdBytes: String = "managedLedgerOffloadThresholdInBytes"
  package static let thresholdSeconds: String = "managedLedgerOffloadThresholdInSeconds"
  package static let deletionLagMs: String = "managedLedgerOffloadDeletionLagInMillis"
  package static let readPriority: String = "managedLedgerOffloadedReadPriority"
  package static let keyID: String = "s3ManagedLedgerOffloadCredentialId"
  package static let keySecret: String = "s3ManagedLedgerOffloadCredentialSecret"
  package static let role: String = "s3ManagedLedgerOffloadRole"
  package static let readPriorities: [String] = ["tiered-storage-first", "bookkeeper-first"]
  /// The fields that a namespace can also set separately.
  static let numbers: [String] = [thresholdBytes, thresholdSeconds, deletionLagMs]

  /// A read priority as Pulsar's admin client reads it in JSON, such as `BOOKKEEPER_FIRST`.
  package static func jsonName(ofReadPriority text: String) throws(InputError) -> String {
    let word: String = try WordText.read(text, of: readPriorities)
    return word.uppercased().split(separator: "-").joined(separator: "_")
  }

  /// Null and empty fields are left out.
  private var values: [String: String] = [:]

  package init() {}

  /// A policy is stored as it was sent, so its values are checked only when they are used.
  package init(_ policy: JSONValue?) {
    guard case .object(let fields)? = policy else { return }
    for (key, value) in fields {
      switch value {
      case .string(let text): self[key] = String(text.trimmed)
      case .integer(let number): self[key] = "\(number)"
      case .number(let number): self[key] = Int64(exactly: number).map { "\($0)" } ?? "\(number)"
      case .bool(let flag): self[key] = "\(flag)"
      case .null, .array, .object: break
      }
    }
  }

  /// A namespace's offload policy, over its three separate settings. There, a threshold of -1 means "not set".
  package init(_ namespace: NamespacePolicies) {
    self.init(namespace.offloadPolicies)
    func inherit(_ key: String, _ number: Int64?) { self[key] = self[key] ?? number.map { "\($0)" } }
    inherit(Self.thresholdBytes, namespace.offloadThreshold == -1 ? nil : namespace.offloadThreshold)
    inherit(
      Self.thresholdSeconds, namespace.offloadThresholdInSeconds == -1 ? nil : namespace.offloadThresholdInSeconds)
    inherit(Self.deletionLagMs, namespace.offloadDeletionLagMs)
  }

  package var isEmpty: Bool { values.isEmpty }

  package subscript(key: String) -> String? {
    get { values[key] }
    set { values[key] = newValue?.isEmpty == false ? newValue : nil }
  }
}

extension NamespacePolicies {
  /// The policies with the values in force in place of separate settings that the offload policy overrides.
  package var withOffloadSettingsInForce: NamespacePolicies {
    let applied: OffloadFields = OffloadFields(self)
    func number(_ key: String) -> Int64? { applied[key].flatMap { Int64($0) } }
    var shown: NamespacePolicies = self
    shown.offloadThreshold = number(OffloadFields.thresholdBytes) ?? self.offloadThreshold
    shown.offloadThresholdInSeconds = number(OffloadFields.thresholdSeconds) ?? self.offloadThresholdInSeconds
    shown.offloadDeletionLagMs = number(OffloadFields.deletionLagMs) ?? self.offloadDeletionLagMs
    return shown
  }

  /// Copies a separate offload setting into the offload policy if that has the same field, so that the later change applies.
  /// - Parameter path: the last part of the route that made the change.
  package mutating func alignOffloadPolicy(changedAt path: String) {
    let change: (key: String, number: Int64?)
    switch path {
    case "offloadThreshold": change = (OffloadFields.thresholdBytes, self.offloadThreshold)
    case "offloadThresholdInSeconds": change = (OffloadFields.thresholdSeconds, self.offloadThresholdInSeconds)
    case "offloadDeletionLagMs": change = (OffloadFields.deletionLagMs, self.offloadDeletionLagMs)
    default: return
    }
    guard case .object(var fields)? = self.offloadPolicies, fields[change.key] != nil else { return }
    // In the policy, a threshold of -1 would mean "never" instead of "not set".
    let isUnset: Bool = change.number == -1 && change.key != OffloadFields.deletionLagMs
    fields[change.key] = isUnset ? nil : change.number.map(JSONValue.integer)
    self.offloadPolicies = .object(fields)
  }
}
