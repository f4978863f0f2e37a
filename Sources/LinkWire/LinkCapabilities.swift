/// The kinds of link messages that one end of a connection supports. A connection uses those that both ends support.
///
/// Apache Pulsar and Meridian 0.1 announce none.
public struct LinkCapabilities: OptionSet, Hashable, Sendable {
  /// The link version that this release announces. Extensions after version 2 are capabilities, not versions.
  public static let linkVersion: UInt32 = 2
  /// Every kind that this release can send, and all extensions of streams.
  public static let all = LinkCapabilities(LinkMessageKind.allCases.map(LinkCapabilities.init)).union([
    streams, .transactions, .resumedTransactions,
  ])
  /// A SEND may carry a run of entries. The extensions of streams are numbered from the highest bit down.
  package static let runs: LinkCapabilities = LinkCapabilities(rawValue: 1 << 63)
  /// Frames may be compressed with zstd.
  package static let compression: LinkCapabilities = LinkCapabilities(rawValue: 1 << 62)
  /// A stream may lead to the internal topic of a link canary.
  package static let canary: LinkCapabilities = LinkCapabilities(rawValue: 1 << 61)
  /// A stream may carry the entries of a compacted view.
  package static let compactedViews: LinkCapabilities = LinkCapabilities(rawValue: 1 << 60)
  /// A stream may carry the entries of undecided transactions. Only a receiver with transactions enabled announces it.
  package static let transactions: LinkCapabilities = LinkCapabilities(rawValue: 1 << 59)
  /// After a failover, no earlier stream of the old active region moves the watermark that a new stream was opened with.
  package static let finalWatermarks: LinkCapabilities = LinkCapabilities(rawValue: 1 << 58)
  /// A request for a stream's turn may carry an epoch start.
  package static let epochStarts: LinkCapabilities = LinkCapabilities(rawValue: 1 << 57)
  /// The brokers send Go and Rust clients to their region's proxies, whichever hosts the client's URL lists.
  package static let routedLookups: LinkCapabilities = LinkCapabilities(rawValue: 1 << 55)
  /// A transaction may get more messages after a drained failover. It is announced only with ``transactions``.
  package static let resumedTransactions: LinkCapabilities = LinkCapabilities(rawValue: 1 << 56)
  /// Failover records keep their series of message IDs, also in votes.
  package static let sharedMessageIDs: LinkCapabilities = LinkCapabilities(rawValue: 1 << 54)
  /// The extensions of streams that every broker of this release accepts.
  package static let streams: LinkCapabilities = [
    .runs, .compression, .canary, .compactedViews, .finalWatermarks, .routedLookups, .epochStarts, .sharedMessageIDs,
  ]

  /// As in `MeridianPeer.capabilities`.
  public let rawValue: UInt64

  /// Keeps unknown bits; they drop out when the two ends are intersected.
  public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// The capability for one kind of message.
  public init(_ kind: LinkMessageKind) { rawValue = 1 << UInt64(kind.rawValue) }

  /// Whether messages of this kind may be sent.
  public func supports(_ kind: LinkMessageKind) -> Bool { contains(LinkCapabilities(kind)) }
}
