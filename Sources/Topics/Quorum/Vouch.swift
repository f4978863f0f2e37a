import Catalog
import Statistics
import TopicLog

/// A region's word that the entries which it confirms can still become part of a committed transaction.
///
/// A region that has stopped for a failover does not give it, because the failover may not collect what arrives later.
package struct Vouch: RawRepresentable, Hashable, Sendable {
  package static let withheld: Vouch = Vouch(rawValue: 0)

  /// As it is sent: the region's failover epoch plus one, or 0.
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  /// What `region` says while it has this failover record.
  package init(by region: String, under home: NamespaceHome) {
    rawValue = home.transition?.to ?? region == region ? UInt32(clamping: home.epoch + 1) : 0
  }

  /// Nil if it is withheld.
  package var epoch: Int? { rawValue == 0 ? nil : Int(rawValue) - 1 }
}

/// The transactional entries of a topic that one remote region vouches for.
package struct VouchedRange: Sendable {
  /// Up to here, the region may have been sent only the messages of committed transactions.
  package var after: Position = .earliest
  package var through: Position = .earliest
  /// Unlike a receipt, a record may be asked about long after it was stored, so even old gaps matter.
  package var gaps: [ReplicationGap] = []
  /// The region's failover epoch when it last vouched.
  package var epoch: Int = 0
  /// Whether it is known not to support transactions.
  package var isUnsupported: Bool = false

  package init() {}
}
