import Catalog
import Election

/// A failover record that names another region than the holder, and when the holder first saw it.
///
/// A holder whose clock has stopped believes in its lease for too long, so the record may be its successor's. Outranking
/// it would take the epoch that the successor uses next. A voter that renews the lease afterwards rules that out.
package struct ContestedRecord: Sendable {
  private let home: NamespaceHome
  private let seenAt: BootTime

  /// - Parameter earlier: its time is kept if it is about the same record.
  package init(_ home: NamespaceHome, at now: BootTime, after earlier: ContestedRecord?) {
    self = earlier.flatMap { $0.home == home ? $0 : nil } ?? ContestedRecord(home: home, seenAt: now)
  }

  private init(home: NamespaceHome, seenAt: BootTime) { (self.home, self.seenAt) = (home, seenAt) }

  /// Whether the lease rests on a renewal that was sent after the record was seen. The clock's rate does not matter.
  package func mayBeOutranked(leaseEnd: BootTime) -> Bool { leaseEnd > seenAt + ElectionTiming.lease }
}
