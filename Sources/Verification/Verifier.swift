import Catalog
import EventLoops
import LogModel

/// Compares topics between regions while they are in use.
package struct Verifier: Sendable {
  /// A stored entry that other regions lack.
  package struct ExportedEntry: Sendable {
    package let topic: TopicName
    package let heldBy: String
    package let position: Position
    /// In Base64.
    package let data: String
    package let missingIn: [String]
  }

  package static let defaultBytesPerSecond: Int = 32 << 20
  /// So many topics wait for their messages in flight together.
  private static let groupSize: Int = 256

  /// How long the messages in flight may take to arrive.
  package var wait: TimeAmount = .seconds(10)
  /// Regions whose absence from the sites does not affect the verdict.
  package var excluded: Set<String> = []
  /// The regions that each origin last kept its messages out of.
  package var denied: [String: Set<String>] = [:]
  /// Why a region is not among the sites.
  package var absence: @Sendable (String) -> String = { _ in "it is unreachable" }
  /// Gets the entries read, and an estimate of their total. Calls do not overlap.
  package var progress: @Sendable (_ done: Int, _ total: Int) -> Void = { _, _ in }
  /// Gets each origin's entries of a topic in order. Calls for different topics can overlap.
  package var export: (@Sendable (ExportedEntry) throws -> Void)?
  let sites: [String: ThrottledSite]

  /// - Parameter bytesPerSecond: how fast each region reads.
  package init(sites: [String: any VerifySite], bytesPerSecond: Int = defaultBytesPerSecond) {
    self.sites = Dictionary(
      uniqueKeysWithValues: sites.map { ($0, ThrottledSite($0, $1, bytesPerSecond: bytesPerSecond)) })
  }

  /// Throws only if it is cancelled or the export fails.
  /// - Parameter omissions: what is already known not to be compared.
  package func verify(_ topics: [TopicName], omissions: [VerifyReport.Omission] = []) async throws -> VerifyReport {
    var report: VerifyReport = VerifyReport()
    (report.excludedRegions, report.notCompared) = (excluded.sorted(), omissions)
    let done: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
    var entries: Double = 0
    for start in stride(from: 0, to: topics.count, by: Self.groupSize) {
      let end: Int = min(topics.count, start + Self.groupSize)
      let runs: [TopicVerification] = try await topics[start..<end].concurrentMap(atOnce: 16) {
        try await TopicVerification(starting: $0, self)
      }
      entries = runs.reduce(entries) { $0 + $1.entries }
      let total: Int = Int(exactly: (entries * Double(topics.count) / Double(end)).rounded()) ?? 0
      let parts: [VerifyReport] = try await runs.concurrentMap(atOnce: 8) { started in
        var run: TopicVerification = started
        return try await run.finish { count in
          done.withLockedValue {
            $0 += count
            progress($0, max($0, total))
          }
        }
      }
      for part in parts { report.add(part) }
    }
    try Task.checkCancellation()
    report.conclude()
    return report
  }
}
