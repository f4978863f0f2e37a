import Statistics
import TopicLog

/// Local entries that `ledgers adopt` has inserted before newer ones. A region gets them only if it has none of the newer
/// ones yet. The range is saved with the replication cursor until the region's watermark has decided that.
package struct AdoptedRange: Equatable, Sendable {
  private var firstLedger: Int64
  /// The log has only adopted ledgers from the first one through this one.
  private var lastLedger: Int64
  private var lastLocal: Position

  init(firstLedger: Int64, lastLedger: Int64, lastLocal: Position) {
    (self.firstLedger, self.lastLedger, self.lastLocal) = (firstLedger, lastLedger, lastLocal)
  }

  /// Entries that are a gap whatever the region's watermark is.
  init(certainGapFrom first: Position, through last: Position) {
    self.init(firstLedger: first.ledgerID, lastLedger: .min, lastLocal: last)
  }

  package init?(properties: [String: Int64]) {
    guard let first = properties[.adoptedFirst], let last = properties[.adoptedLast],
      let local = properties[.adoptedLedger, .adoptedEntry]
    else { return nil }
    self.init(firstLedger: first, lastLedger: last, lastLocal: local)
  }

  /// Includes the range of an earlier adoption that is still undecided.
  func write(into properties: inout [String: Int64]) {
    let earlier: AdoptedRange = AdoptedRange(properties: properties) ?? self
    properties[.adoptedFirst] = min(firstLedger, earlier.firstLedger)
    properties[.adoptedLast] = min(lastLedger, earlier.lastLedger)
    properties[.adoptedLedger, .adoptedEntry] = max(lastLocal, earlier.lastLocal)
  }

  package static func remove(from properties: inout [String: Int64]) {
    for key in [CursorKey.adoptedFirst, .adoptedLast, .adoptedLedger, .adoptedEntry] { properties[key] = nil }
  }

  /// Whether a region that has had this watermark got all the entries.
  package func isDelivered(by watermark: Position) -> Bool {
    watermark >= lastLocal && watermark.ledgerID <= lastLedger
  }

  /// What a region with this watermark may lack and can no longer be sent. It starts at a ledger, so that health offers to
  /// replace the region's copy.
  package func gap(at watermark: Position, nowMs: Int64) -> ReplicationGap? {
    guard watermark.ledgerID > lastLedger else { return nil }
    return ReplicationGap(
      from: Position(ledgerID: firstLedger, entryID: -1),
      through: lastLedger == .min ? lastLocal : min(lastLocal, watermark), recordedAtMs: nowMs, reason: .lost)
  }
}
