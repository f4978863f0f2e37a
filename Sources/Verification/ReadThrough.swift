import Catalog
import LogModel

/// Finds out whether one region can still read what it stores, page by page and without keeping anything.
package struct ReadThrough: Sendable {
  /// The region could not read a part of the topic.
  package struct Failure: Error, CustomStringConvertible {
    package let description: String
  }

  private let site: ThrottledSite

  package init(_ region: String, _ site: any VerifySite, bytesPerSecond: Int = Verifier.defaultBytesPerSecond) {
    self.site = ThrottledSite(region, site, bytesPerSecond: bytesPerSecond)
  }

  /// Reads the log with its offloaded ledgers, and the compacted view.
  /// - Parameter progress: gets the bytes of each page.
  /// - Returns: where it has stopped, if an undecided transaction holds back the rest.
  package func read(_ topic: TopicName, progress: (Int) -> Void) async throws -> Position? {
    do {
      let copy: TopicCopy = try await site.copy(of: topic)
      // Without windows, the region hashes nothing.
      let log = DigestRequest(after: copy.retention.trimmedThrough, through: copy.end, windows: [], regions: [])
      try await site.read(topic, log) { progress($0.bytesRead) }
      // Entries that were trimmed meanwhile are in the newest view.
      let later: TopicCopy = try await site.copy(of: topic)
      if let table = later.table, table.isCompacted {
        var view = DigestRequest(after: .earliest, through: min(table.horizon, later.end), windows: [], regions: [])
        // The smallest shard, because the rows are not needed.
        view.table = TableShard(bits: TableShard.maximumBits)
        try await site.read(topic, view) { progress($0.bytesRead) }
      }
      return copy.storedEnd == nil ? nil : copy.end
    } catch let failure as SiteFailure {
      throw Failure(description: failure.reason)
    }
  }
}
