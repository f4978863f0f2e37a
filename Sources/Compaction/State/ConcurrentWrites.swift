import PulsarWire
import TopicLog

/// Finds the values that a view must keep although a concurrent write of another region has replaced them.
///
/// Regions store concurrent writes in different orders, so each can remove the value that the other keeps. A new copy takes
/// each origin's messages from a different view, and would get neither. Every view therefore also keeps a key's newest value
/// by the origins' clocks, unless the key ends deleted. That value precedes the winner, so no table changes.
struct ConcurrentWrites: Sendable {
  /// When and where a message was first stored. It is the same in every region.
  struct Stamp: Equatable, Sendable {
    private let storedAtMs: Int64
    /// The origin's range of ledger IDs.
    private let origin: Int32
    private let epoch: Int16
    fileprivate var isTombstone: Bool = false

    init(_ entry: LogEntry) {
      let broker: BrokerEntryMetadataView =
        (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata ?? BrokerEntryMetadataView()
      storedAtMs = broker.origin?.storedAtMs ?? broker.brokerTimestampMs ?? 0
      origin = Int32(truncatingIfNeeded: (broker.origin?.ledgerID ?? entry.position.ledgerID) >> 33)
      epoch = Int16(truncatingIfNeeded: broker.publishEpoch)
    }

    /// Within one origin and between epochs, all regions agree on the order.
    fileprivate func isNewer(than other: Stamp) -> Bool {
      !isTombstone && origin != other.origin && epoch == other.epoch
        && (storedAtMs, origin) > (other.storedAtMs, other.origin)
    }
  }

  private var stamps: NumberedValues<Stamp> = NumberedValues()
  /// The number of a key's newest value, where that is not the winner. As in ``CompactionPass``, the view's messages have 0.
  private var newest: [KeyTable.Digest: UInt32] = [:]

  /// The memory in use, in keys of a ``KeyTable``.
  var size: Int { stamps.count + 2 * newest.count }

  /// A scanned message has become the winner of its key, instead of `rival`.
  mutating func note(
    _ stamp: Stamp, isTombstone: Bool, number: UInt32, of key: KeyTable.Digest, replacing rival: UInt32?
  ) {
    var stamp: Stamp = stamp
    stamp.isTombstone = isTombstone
    stamps.append(stamp, of: number)
    guard let rival else { return }
    let earlier: UInt32 = newest[key] ?? rival
    newest[key] = stamps[earlier].isNewer(than: stamp) ? earlier : nil
  }

  /// After the scan: a value of the view has lost against a scanned message.
  mutating func compare(_ stamp: Stamp, of key: KeyTable.Digest, winner: UInt32) {
    let known: UInt32 = newest[key] ?? winner
    if known > 0, stamp.isNewer(than: stamps[known]) { newest[key] = 0 }
  }

  func keeps(_ number: UInt32, of key: KeyTable.Digest, winner: UInt32) -> Bool {
    winner > 0 && newest[key] == number && !stamps[winner].isTombstone
  }
}
