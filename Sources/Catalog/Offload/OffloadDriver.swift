import Inputs

/// A kind of tiered storage, by Pulsar's name for it.
package enum OffloadDriver: String, CaseIterable, Hashable, Sendable {
  case s3 = "aws-s3"
  case googleCloudStorage = "google-cloud-storage"
  case azure = "azureblob"
  case filesystem

  /// Also accepts `S3`, which Pulsar uses for compatible stores.
  package init(reading text: String) throws(InputError) {
    let word: String = try WordText.read(text, of: Self.allCases.map(\.rawValue) + ["S3"])
    self = Self(rawValue: word) ?? .s3
  }

  /// The names of a setting such as `Bucket`: the driver's own, then the one that all drivers share.
  package func keys(_ setting: String) -> [String] {
    let shared: String = "managedLedgerOffload\(setting)"
    switch self {
    case .s3: return ["s3ManagedLedgerOffload\(setting)", shared]
    case .googleCloudStorage: return ["gcsManagedLedgerOffload\(setting)", shared]
    case .azure, .filesystem: return [shared]
    }
  }
}
