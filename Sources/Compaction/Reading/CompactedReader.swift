import Bytes
import EventLoops
import TopicLog

/// A topic as one `readCompacted` subscription sees it: the current view up to its horizon, then the log.
///
/// It leaves out the messages that would replace a later failover epoch's value in the consumer's table. Confined to the log's
/// loop.
package final class CompactedReader: @unchecked Sendable {
  package typealias Completion = (Result<LogEntries, TopicLogError>) -> Void

  /// Whether the consumer may have values even if it starts at the beginning, as it can after a failover.
  package var mayHaveValues: Bool = false

  private let compaction: TopicCompaction
  private let cursor: TopicCursor?
  private let stored: ViewAndLogReader
  /// A consumer that starts at the beginning has no values that the view's tombstones could delete.
  private var hidesTombstonesThrough: Position = .earliest
  /// The messages that acknowledged ones supersede. It is valid for the read that continues at `next`.
  private var outdated: (messages: SupersededMessages, next: Position)?

  package init(_ compaction: TopicCompaction, cursor: TopicCursor? = nil) {
    (self.compaction, self.cursor, stored) = (compaction, cursor, ViewAndLogReader(compaction))
  }

  /// Reads entries at or after `from`; none at the end. `completion` is called after this has returned.
  package func read(from: Position, maxEntries: Int, maxBytes: Int, completion: @escaping Completion) {
    let (log, view): (TopicLog, CompactedView) = (compaction.log, compaction.view)
    if from <= .earliest || log.trimmedThrough == .earliest && from <= log.firstPosition ?? from {
      hidesTombstonesThrough = view.hasTombstones && !view.hasOpaqueEntries ? view.horizon : .earliest
    }
    if outdated?.next != from { outdated = nil }
    stored.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes) { [self] result in
      guard case .success(let entries) = result, let end: Position = entries.last?.position else {
        return completion(result)
      }
      let hasLate: Bool = hasLateMessages(entries)
      guard hasLate || hidesTombstones(in: entries) || precedesAcknowledgedEpoch(entries) else {
        return completion(result)
      }
      nonisolated(unsafe) let completion: Completion = completion
      Task(on: log.eventLoop) { [self] in
        do {
          let visible: LogEntries = try await filter(entries, hasLate: hasLate)
          guard visible.isEmpty else { return completion(.success(visible)) }
          read(from: end.successor, maxEntries: maxEntries, maxBytes: maxBytes, completion: completion)
        } catch {
          completion(.failure(error as? TopicLogError ?? .readFailed(topic: log.name, reason: "\(error)")))
        }
      }
    }
  }

  private func hidesTombstones(in entries: LogEntries) -> Bool {
    !mayHaveValues && entries.label(at: 0).position <= hidesTombstonesThrough
  }

  private func hasLateMessages(_ entries: LogEntries) -> Bool {
    // The late messages in the view have won.
    compaction.logEpoch > 0 && entries.contains { $0.position > compaction.view.horizon && Precedence($0, .log).isLate }
  }

  /// After a failback, the region's own late messages precede those that the consumer has acknowledged elsewhere.
  private func precedesAcknowledgedEpoch(_ entries: LogEntries) -> Bool {
    let epoch: Int = compaction.logEpoch
    return epoch > 0 && cursor?.firstIndividualAcknowledgement(atOrAfter: entries.label(at: 0).position) != nil
      && entries.contains { Precedence($0, .log).epoch < epoch }
  }

  /// The result is empty only if the entries are all hidden tombstones.
  private func filter(_ all: LogEntries, hasLate: Bool) async throws -> LogEntries {
    var entries: LogEntries = all
    if hidesTombstones(in: all) {
      let end: Position = hidesTombstonesThrough
      entries = try await NIOThreadPool.singleton.runIfActive {
        try LogEntries(all.compactMap { $0.position > end ? $0 : try $0.removingMessages(.log, where: \.isTombstone) })
      }
    }
    if hasLate { entries = try await compaction.lateMessages.filter(entries, of: compaction) }
    guard let first: Position = entries.first?.position, precedesAcknowledgedEpoch(entries) else { return entries }
    let messages: SupersededMessages
    if let known: SupersededMessages = outdated?.messages, known.range.contains(first) {
      messages = known
    } else {
      messages = try await SupersessionSearch(from: first, in: compaction, acknowledgedBy: cursor)
        .run(beginningWith: entries)
    }
    entries = try await NIOThreadPool.singleton.runIfActive { [entries] in try messages.filter(entries) }
    outdated = entries.last.map { (messages, $0.position.successor) }
    return entries
  }
}
