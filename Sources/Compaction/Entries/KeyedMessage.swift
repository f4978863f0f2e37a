import Bytes
import PulsarWire
import TopicLog

/// A message whose key can be read, or a chunk of one.
struct KeyedMessage {
  let key: ByteBuffer
  let precedence: Precedence
  var isTombstone: Bool = false
  /// False for every chunk but the last.
  var isComplete: Bool = true
  /// In its batch.
  var index: Int = 0
}

extension EntryContents {
  /// - Parameter precedence: of the entry.
  func forEachKeyedMessage(_ precedence: Precedence, _ body: (KeyedMessage) -> Void) {
    switch self {
    case .single(let key?, let isTombstone, _):
      body(KeyedMessage(key: key, precedence: precedence, isTombstone: isTombstone))
    case .chunk(let key?, _, let isLast): body(KeyedMessage(key: key, precedence: precedence, isComplete: isLast))
    case .batch(let batch):
      for (index, message) in batch.messages.enumerated() where !message.isCompactedOut {
        guard let key: Range<Int> = message.key else { continue }
        body(
          KeyedMessage(
            key: batch.payload.subslice(key), precedence: precedence.of(eventTimeMs: message.eventTimeMs),
            isTombstone: message.isTombstone, index: index))
      }
    default: break
    }
  }
}

extension LogEntry {
  /// The entry without some of its messages; nil if none remains.
  func removingMessages(_ order: CompactionOrder, where isRemoved: (KeyedMessage) -> Bool) throws -> LogEntry? {
    let contents: EntryContents = EntryContents(payload)
    var removed: Set<Int> = []
    contents.forEachKeyedMessage(Precedence(self, order)) { if isRemoved($0) { removed.insert($0.index) } }
    guard !removed.isEmpty else { return self }
    guard case .batch(let batch) = contents else { return nil }
    let kept: [Int] = batch.messages.indices.filter { !batch.messages[$0].isCompactedOut && !removed.contains($0) }
    guard !kept.isEmpty else { return nil }
    return LogEntry(position: position, payload: try batch.entry(keeping: kept), cumulativeLength: cumulativeLength)
  }

  /// A marker in the entry's place, which a subscription acknowledges without delivering it.
  func asMarker() throws -> LogEntry {
    let header: EntryHeader = try EntryHeader.parse(payload)
    var metadata: ByteBuffer = header.metadata
    // `marker_type = 0`
    metadata.writeBytes([160, 1, 0])
    return LogEntry(
      position: position, payload: header.rewritten(metadata: metadata, body: ByteBuffer()),
      cumulativeLength: cumulativeLength)
  }
}
