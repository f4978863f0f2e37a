import Catalog
import LogModel
import PulsarWire

/// What one copy of a topic says about atomic transactions. The names are on the wire: keep them.
package struct TransactionEvidence: Codable, Hashable, Sendable {
  package enum Question: Codable, Hashable, Sendable {
    /// Reads no entries.
    case standing
    /// Finds the transactions on which regions may disagree.
    /// - Parameter active: that of the active region's copy; nil if that region cannot be asked.
    case suspects(active: Standing?)
    case outcomes(of: TransactionRanges)
    /// Finds the messages that these transactions have consumed, and no later one.
    case inputs(of: TransactionRanges)
  }

  package struct Standing: Codable, Hashable, Sendable {
    package var hasTransactions: Bool = false
    package var followsForcedFailover: Bool = false
    /// Whether another region has skipped entries for it.
    package var hasSkips: Bool = false
    /// True if its log no longer shows all that it has hidden.
    package var isTrimmed: Bool?
    /// As ``CopySummary/unjudgedAtMs``, for the active region's copy.
    package var unjudgedAtMs: Int64?
    package var watermarks: [RefillTopic.Origin] = []
    /// The watermarks of the lost regions when this one took over.
    package var cuts: [RefillTopic.Origin] = []

    package init() {}
  }

  /// Consecutive entries of one origin.
  package struct Input: Codable, Hashable, Sendable {
    package let after: Position
    package let last: RefillTopic.Origin

    package init(after: Position, last: RefillTopic.Origin) { (self.after, self.last) = (after, last) }
  }

  package static let maximumUnconfirmed: Int = 200

  package var standing: Standing = Standing()
  /// Those with visible messages.
  package var shown: Set<TransactionID> = []
  /// Those of ``shown`` from before a forced failover.
  package var exposed: Set<TransactionID> = []
  /// Those with hidden messages or void intents.
  package var hidden: Set<TransactionID> = []
  /// Those with an abort marker, unless it has cancelled an entry of ``hidden``.
  package var aborted: Set<TransactionID> = []
  /// Those with a failover's void marker, or with a message that the active region lacked when it took over.
  package var voided: Set<TransactionID> = []
  /// Those that were committed in a later epoch than they began, by the origin of the marker.
  package var adoptedBy: [String: Set<TransactionID>]?
  /// The copy's own key in ``adoptedBy``, which includes its incarnation. Nil if its release reports neither.
  package var origin: String?
  /// The last of the region's own commits before a forced failover that may not have reached the active region.
  package var unconfirmed: [TransactionID] = []
  /// Those with intents, the first of which follows ``intentsAfter``.
  package var acknowledging: Set<TransactionID> = []
  package var intentsAfter: Position?
  package var inputs: [Input] = []
  /// Where the next page starts; nil on the last one.
  package var next: Position?

  package init() {}

  mutating func add(page: TransactionEvidence) {
    standing = page.standing
    shown.formUnion(page.shown)
    exposed.formUnion(page.exposed)
    hidden.formUnion(page.hidden)
    hidden.subtract(page.aborted)
    voided.formUnion(page.voided)
    adoptedBy = page.adoptedBy?.merging(adoptedBy ?? [:]) { $0.union($1) } ?? adoptedBy
    origin = page.origin ?? origin
    unconfirmed = (unconfirmed + page.unconfirmed).suffix(Self.maximumUnconfirmed)
    acknowledging.formUnion(page.acknowledging)
    intentsAfter = intentsAfter ?? page.intentsAfter
  }
}

extension TransactionRanges {
  package init(_ ids: Set<TransactionID>) { self.init(ascending: ids.sorted().map { ($0.coordinator, $0.number) }) }

  package var ids: [TransactionID] { all.map { TransactionID(coordinator: $0.coordinator, number: $0.number) } }

  package func contains(_ id: TransactionID) -> Bool { contains(coordinator: id.coordinator, number: id.number) }
}
