import BookieWire
import EventLoops

/// A batch whose entries the journal may write straight to an entry log.
struct BypassOffer {
  /// The accepted entries, in the order of the batch's segment.
  var entries: [(ledgerID: Int64, entryID: Int64, location: EntrySegment.Location)]
  /// The keys that are journaled with the batch.
  var keys: [(ledgerID: Int64, key: LedgerMasterKey)]
  /// Shared with the write cache.
  var places: EntryPlaces
}

/// Where the entries of one batch are that bypassed the journal. The journal's thread tells the flusher through it.
final class EntryPlaces: Sendable {
  /// Entries in one log.
  struct Table: Sendable {
    var logID: UInt32
    /// Where each entry is in its segment and where its record begins in the log, in the order of the segment.
    var offsets: [(segment: UInt32, log: UInt64)]

    /// Where the record of an entry begins; nil if the entry is in the journal.
    func offset(of location: EntrySegment.Location) -> UInt64? {
      var low: Int = 0
      var high: Int = offsets.count
      while low < high {
        let middle: Int = (low + high) / 2
        if offsets[middle].segment < location.offset { low = middle + 1 } else { high = middle }
      }
      return low < offsets.count && offsets[low].segment == location.offset ? offsets[low].log : nil
    }
  }

  private let state: NIOLockedValueBox<Table?> = NIOLockedValueBox(nil)

  /// Nil while no entry is known to be synced in a log.
  var table: Table? { state.withLockedValue { $0 } }

  /// The entries and the journal record that names them are synced.
  func publish(_ table: Table) { state.withLockedValue { $0 = table } }
}
