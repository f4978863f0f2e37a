import Bytes
import EventLoops
import TopicLog

/// Removes the late messages of a forced failover whose keys a later epoch has set or deleted.
///
/// A topic has one, so that its readers share each search. Confined to the log's loop.
final class LateMessageFilter: @unchecked Sendable {
  private static let maxResults: Int = 4

  private let turn: ConcurrencyLimit = ConcurrencyLimit(1)
  private var results: [SupersededMessages] = []

  /// Returns at least the first entry. See ``SupersededMessages/filter(_:)``.
  func filter(_ entries: LogEntries, of compaction: TopicCompaction) async throws -> LogEntries {
    guard let first: Position = entries.first?.position else { return entries }
    let result: SupersededMessages = try await turn.withSlot { [self] in
      if let known: SupersededMessages = results.last(where: { $0.range.contains(first) }) { return known }
      let found: SupersededMessages = try await SupersessionSearch(from: first, in: compaction)
        .run(beginningWith: entries)
      results = results.suffix(Self.maxResults - 1) + [found]
      return found
    }
    return try await NIOThreadPool.singleton.runIfActive { try result.filter(entries) }
  }

  /// The view now covers the log up to `horizon`.
  func forget(through horizon: Position) { results.removeAll { $0.range.upperBound <= horizon } }
}
