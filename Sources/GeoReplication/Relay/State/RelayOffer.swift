import Access
import TopicLog

/// What a relay can give a destination of one origin.
struct RelayOffer: Sendable, Equatable {
  enum Kind: UInt32, Sendable {
    /// The relay is still reading, or is sending.
    case busy = 0
    case nothing
    /// The entry that the destination is owed next.
    case next
    /// Entries that another region might hold predecessors of.
    case afterBarrier
    /// Entries whose predecessors the relay knows to be missing.
    case afterHole
  }

  static let maximumEntries: Int = 1000

  var origin: OriginKey
  /// The watermark that the relay assumes.
  var after: Position
  var kind: Kind
  /// The first entry; after a barrier, also those that follow it.
  var entries: [Position] = []
}

/// A destination's request that a relay opens a stream.
struct RelayAcceptance: Sendable, Equatable {
  var origin: OriginKey
  var after: Position
  /// The entry whose barrier the relay may pass.
  var passing: Position = .earliest
  /// No other source has an entry up to here that the relay lacks, so entries without a chain need no further acceptance.
  var through: Position = .earliest
}

/// The body of the link message `Relay`, and of its reply.
struct RelayExchange: Sendable, Equatable {
  var table: RelayTable = RelayTable()
  /// The order that the offers were made under; 0 for none.
  var orderID: Int64 = 0
  var offers: [RelayOffer] = []
  var acceptances: [RelayAcceptance] = []
}
