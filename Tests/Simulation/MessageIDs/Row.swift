import Bytes
import PulsarClient
import PulsarWire

/// A message or a chunk, under the ID that a client got for it.
struct Row: Equatable {
  let id: MessageID
  /// The same in every region. A message that was stored twice has it twice.
  let name: String
  let publishTimeMs: Int64
  let isForAllRegions: Bool
  let isChunk: Bool

  /// Leaves out the messages of a batch that are acknowledged or compacted away.
  static func all(in entry: ByteBuffer, _ command: MessageCommand) throws -> [Row] {
    let header: EntryHeader = try .parse(entry)
    let metadata = try MessageMetadata(decoding: header.metadata)
    func row(_ index: Int, _ properties: [MessageProperty], _ payload: ByteBuffer) -> Row {
      var id = MessageID(command.messageID)
      id.batchIndex = Int32(index)
      return Row(
        id: id, name: name(properties, payload), publishTimeMs: metadata.publishTimeMs,
        isForAllRegions: metadata.replicateTo.isEmpty, isChunk: metadata.chunkID != nil)
    }
    guard let count = metadata.numMessagesInBatch else { return [row(-1, metadata.properties, header.payload)] }
    var batch = BatchReader(payload: header.payload, count: Int(count))
    var rows: [Row] = []
    while let next = try batch.next() {
      guard (command.ackSet.first ?? -1) >> next.index & 1 == 1, !next.metadata.compactedOut else { continue }
      rows.append(row(next.index, next.metadata.properties, next.payload))
    }
    return rows
  }

  private static func name(_ properties: [MessageProperty], _ payload: ByteBuffer) -> String {
    guard let number = ([payload] + properties.map { ByteBuffer(string: $0.value) }).flatMap(History.numbers).first
    else { return String(decoding: payload.readableBytesView, as: UTF8.self) }
    return number < History.firstPosting
      ? "event \(number - History.firstOrder)" : "posting \(number - History.firstPosting)"
  }
}

extension MessageID {
  init(_ id: MessageIDData) { self.init(ledgerID: id.ledgerID, entryID: id.entryID, batchIndex: id.batchIndex) }

  var data: MessageIDData { MessageIDData(ledgerID: ledgerID, entryID: entryID, batchIndex: batchIndex) }
  var level: Int { Int(ledgerID >> 53) }
  /// Without the batch index.
  var entry: MessageID { advanced(by: 0) }
  /// What a library sends when it reconnects with this message in its queue.
  var previous: MessageID {
    batchIndex > 0 ? MessageID(ledgerID: ledgerID, entryID: entryID, batchIndex: batchIndex - 1) : advanced(by: -1)
  }

  func advanced(by entries: Int64) -> MessageID { MessageID(ledgerID: ledgerID, entryID: entryID + entries) }
}
