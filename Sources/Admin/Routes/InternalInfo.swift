import Bytes
import Statistics
import TopicLog

/// `internal-info`: the ledgers and cursors of a topic, as Pulsar's `ManagedLedgerInfo`.
struct InternalInfo: Encodable {
  struct Partitioned: Encodable {
    let version: Int = 0
    var partitions: [String: InternalInfo] = [:]
  }

  /// The fields of `internalStats`, and two that Pulsar has only here.
  struct Ledger: Encodable {
    private enum CodingKeys: String, CodingKey { case timestamp, isOffloaded }

    let info: LedgerInfo
    let closedAtMs: Int64

    func encode(to encoder: any Encoder) throws {
      try info.encode(to: encoder)
      var container: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
      try container.encode(closedAtMs, forKey: .timestamp)
      try container.encode(info.offloaded, forKey: .isOffloaded)
    }
  }

  struct Cursor: Encodable {
    let creationDate: String?
    let modificationDate: String?
    let markDelete: [String: Int64]?
    let cursorsLedgerId: Int64
    let properties: [String: Int64]?
  }

  let version: Int = 1
  let creationDate: String?
  let modificationDate: String?
  let ledgers: [Ledger]
  private(set) var cursors: NameMap<Cursor> = [:]

  init(_ stats: TopicInternalStats, _ times: RecordTimes) {
    creationDate = ISO8601.string(ms: times.createdAtMs)
    modificationDate = ISO8601.string(ms: times.modifiedAtMs)
    ledgers = stats.ledgers.map { Ledger(info: $0, closedAtMs: times.closedAtMs[$0.ledgerId] ?? 0) }
    for (name, cursor) in stats.cursors {
      let position: [Int64] = cursor.markDeletePosition?.split(separator: ":").compactMap { Int64($0) } ?? []
      cursors[name] = Cursor(
        creationDate: ISO8601.string(ms: times.cursors[name]?.createdAtMs ?? 0),
        modificationDate: ISO8601.string(ms: times.cursors[name]?.modifiedAtMs ?? 0),
        markDelete: position.count == 2 ? ["ledgerId": position[0], "entryId": position[1]] : nil,
        cursorsLedgerId: cursor.cursorLedger, properties: cursor.properties.isEmpty ? nil : cursor.properties)
    }
  }
}
