import Bytes
import Inputs

/// Where a region backs a namespace up, and how far back it can be restored.
package struct BackupPolicy: Codable, Hashable, Sendable {
  private enum CodingKeys: String, CodingKey {
    case url = "to"
    case storedSeries = "series"
    case endpoint, bucketRegion, credentialsFile, keyFile, keepMs, maxBacklogBytes, location
  }

  package static let defaultKeepMs: Int64 = 30 * 86_400_000
  private static let keepRangeMs: ClosedRange<Int64> = 1000...(100 * 365 * 86_400_000)

  private var url: String
  private var endpoint: String?
  private var bucketRegion: String?
  private var credentialsFile: String?
  private var storedSeries: String?
  /// A path on every broker.
  package var keyFile: String
  package var keepMs: Int64
  /// The unsaved data at which the backup skips forward. Without it, only a full disk makes it skip.
  package var maxBacklogBytes: Int64?
  /// The region that the store counts as for residency rules.
  package var location: String?

  package init(
    to: BackupLocation, keyFile: String, keepMs: Int64 = defaultKeepMs, maxBacklogBytes: Int64? = nil,
    location: String? = nil
  ) {
    (url, endpoint, bucketRegion, credentialsFile) = (to.url, to.endpoint, to.bucketRegion, to.credentialsFile)
    (self.keyFile, self.keepMs, self.maxBacklogBytes, self.location) = (keyFile, keepMs, maxBacklogBytes, location)
  }

  package var to: BackupLocation {
    BackupLocation(url, endpoint: endpoint, bucketRegion: bucketRegion, credentialsFile: credentialsFile)
  }

  /// The series that the region writes. Brokers choose it, so it is empty in the admin API.
  package var series: String {
    get { storedSeries ?? "" }
    set { storedSeries = newValue.isEmpty ? nil : newValue }
  }
}

extension BackupPolicy: SelfChecking {
  package func check() throws(PolicyError) {
    func invalid(_ why: String) -> PolicyError { PolicyError(.preconditionFailed, "Invalid backup policy: \(why)") }
    do { _ = try to.place() } catch { throw invalid("\(error)") }
    for case let path? in [keyFile, credentialsFile] {
      guard path.utf8.first == UInt8(ascii: "/"), path.utf8.count <= 1024, !path.hasControlCharacters else {
        throw invalid("\(path.shownUnlessSecret) is not an absolute path on the brokers")
      }
    }
    guard Self.keepRangeMs.contains(keepMs) else {
      throw invalid("the time to keep is \(keepMs) ms, expected 1 second to 100 years")
    }
    if let maxBacklogBytes, maxBacklogBytes < 1024 {
      throw invalid("the maximum backlog is \(maxBacklogBytes) bytes, expected a size with a unit, such as 100G")
    }
    if let location, !NamespaceName.isValidPart(location) {
      throw invalid("the location is \(location.shown), expected the name of a region")
    }
  }
}
