import Access
import Failover
import TopicLog

/// The epoch starts that a topic keeps in its progress cursor: its own region's, and those that came with replicated entries.
struct EpochStarts: Equatable, Sendable {
  /// The cursor's record is written with every snapshot, so only the latest starts are kept.
  static let maximumOwn: Int = 8
  static let maximumReceived: Int = 16

  private struct Row: Equatable, Sendable {
    let origin: OriginKey
    let start: EpochStart

    var key: String { "\(origin.region)/\(origin.incarnation)/\(start.first.ledgerID)/\(start.first.entryID)" }
  }

  private let local: OriginKey
  /// The latest epoch is first.
  private var rows: [Row] = []

  /// The last epoch in which this region has published; 0 for none.
  var ownEpoch: UInt32 { rows.first { $0.origin == local }?.start.epoch ?? 0 }

  /// The last epoch in which any region has published; nil for none.
  var lastEpoch: UInt32? { rows.map(\.start.epoch).max() }

  /// The origin's last start at or before a position in its log.
  func last(of origin: OriginKey, atOrBefore position: Position) -> EpochStart? {
    rows.filter { $0.origin == origin && $0.start.previous < position }.map(\.start)
      .filter { $0.first <= position || $0.adjoins(position) }.max { $0.first < $1.first }
  }

  /// Whether some region had an entry before it began to publish in a later epoch than the entry's.
  func follow(_ position: Position, of origin: OriginKey, in epoch: UInt32) -> Bool {
    rows.contains { row in
      row.start.epoch > epoch && row.start.watermarks.contains { OriginKey($0.origin) == origin && $0.last >= position }
    }
  }

  mutating func add(_ start: EpochStart, of origin: OriginKey) {
    rows.removeAll { $0.origin == origin && $0.start.first == start.first }
    rows.append(Row(origin: origin, start: start))
    sortAndLimit()
  }

  private mutating func sortAndLimit() {
    let sorted: [Row] = rows.sorted { ($0.start.epoch, $0.start.first) > ($1.start.epoch, $1.start.first) }
    rows = Array(sorted.filter { $0.origin == local }.prefix(Self.maximumOwn))
    rows += sorted.filter { $0.origin != local }.prefix(Self.maximumReceived)
  }

  // MARK: Stored form

  init(local: OriginKey, properties: [String: Int64]) {
    self.local = local
    let markKeys: [String] = properties.parts(of: .epochStartMarkLedger)
    rows = properties.parts(of: .epochStart).sorted().compactMap { key in
      let fields: [Substring] = key.split(separator: "/")
      guard fields.count == 4, let incarnation = UInt64(fields[1]), let ledger = Int64(fields[2]),
        let entry = Int64(fields[3]), let epoch = properties[.epochStart, for: key],
        let previous = properties[.epochStartPreviousLedger, .epochStartPreviousEntry, for: key]
      else { return nil }
      let start: EpochStart = EpochStart(
        epoch: UInt32(clamping: epoch), first: Position(ledgerID: ledger, entryID: entry), previous: previous,
        watermarks: markKeys.filter { $0.hasPrefix(key + "/") }.compactMap { Self.watermark($0, in: properties) })
      return Row(origin: OriginKey(region: String(fields[0]), incarnation: incarnation), start: start)
    }
    sortAndLimit()
  }

  private static func watermark(_ key: String, in properties: [String: Int64]) -> EpochStart.Watermark? {
    let fields: [Substring] = key.split(separator: "/")
    guard fields.count == 6, let incarnation = UInt64(fields[5]),
      let last = properties[.epochStartMarkLedger, .epochStartMarkEntry, for: key]
    else { return nil }
    return EpochStart.Watermark(OwedEntries.Origin(region: String(fields[4]), incarnation: incarnation), last: last)
  }

  func write(into properties: inout [String: Int64]) {
    let keys: [CursorKey] = [
      .epochStart, .epochStartPreviousLedger, .epochStartPreviousEntry, .epochStartMarkLedger, .epochStartMarkEntry,
    ]
    for key in keys { properties.removeAll(key) }
    for row in rows {
      properties[.epochStart, for: row.key] = Int64(row.start.epoch)
      properties[.epochStartPreviousLedger, .epochStartPreviousEntry, for: row.key] = row.start.previous
      for mark in row.start.watermarks {
        let key: String = "\(row.key)/\(mark.origin.region)/\(mark.origin.incarnation)"
        properties[.epochStartMarkLedger, .epochStartMarkEntry, for: key] = mark.last
      }
    }
  }
}
