import Bytes
import TopicLog

/// Which messages in a range of a topic have lost their key to a message of a later failover epoch.
///
/// It first takes the *candidates* of the range, and then the messages that may supersede them. Only the candidates' keys take
/// memory, however many keys the topic has.
package struct SupersededMessages: Sendable {
  private let order: CompactionOrder
  private let onlyLate: Bool
  /// Maps a key to its index in `winners`.
  private var table: KeyTable = KeyTable()
  private var winners: [Precedence?] = []
  /// Of each key's candidates, at the same index.
  private var lowestEpochs: [Int32] = []
  private(set) var range: ClosedRange<Position>
  /// Of the candidates.
  private(set) var lowestEpoch: Int32 = .max

  /// - Parameter onlyLate: whether only late messages are candidates.
  package init(from first: Position, _ order: CompactionOrder, onlyLate: Bool) {
    (self.order, self.onlyLate, range) = (order, onlyLate, first...first)
  }

  package var keyCount: Int { winners.count }
  /// Whether a later epoch has written a candidate's key.
  package var hasRivals: Bool { winners.indices.contains { (winners[$0]?.epoch ?? Int32.min) > lowestEpochs[$0] } }

  /// Extends the range over the next entries.
  package mutating func addCandidates(_ entries: LogEntries) {
    for entry in entries {
      range = range.lowerBound...entry.position
      let precedence: Precedence = Precedence(entry, order)
      guard precedence.isLate || !onlyLate else { continue }
      lowestEpoch = min(lowestEpoch, precedence.epoch)
      EntryContents(entry.payload).forEachKeyedMessage(precedence) { message in
        let key: KeyTable.Digest = digest(message)
        if let index: UInt32 = table.value(for: key) {
          lowestEpochs[Int(index)] = min(lowestEpochs[Int(index)], precedence.epoch)
          return
        }
        table.set(UInt32(winners.count), for: key)
        winners.append(nil)
        lowestEpochs.append(precedence.epoch)
      }
    }
  }

  /// Takes entries in the order of the log.
  package mutating func addRivals(_ entries: LogEntries) {
    for entry in entries {
      let precedence: Precedence = Precedence(entry, order)
      guard precedence.epoch > lowestEpoch else { continue }
      EntryContents(entry.payload).forEachKeyedMessage(precedence) { message in
        guard message.isComplete, let index: UInt32 = table.value(for: digest(message)) else { return }
        if winners[Int(index)].map(message.precedence.replaces) ?? true { winners[Int(index)] = message.precedence }
      }
    }
  }

  /// The entries that lie in the range, without their superseded messages. An entry that has no others becomes a marker.
  package func filter(_ entries: LogEntries) throws -> LogEntries {
    try LogEntries(
      entries.prefix { range.contains($0.position) }.map { entry in
        guard !onlyLate || Precedence(entry, order).isLate else { return entry }
        return try entry.removingMessages(order, where: isSuperseded) ?? entry.asMarker()
      })
  }

  private func isSuperseded(_ message: KeyedMessage) -> Bool {
    table.value(for: digest(message)).flatMap { winners[Int($0)] }?.supersedes(message.precedence) ?? false
  }

  private func digest(_ message: KeyedMessage) -> KeyTable.Digest {
    message.key.withUnsafeReadableBytes { table.digest($0) }
  }
}
