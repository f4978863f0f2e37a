/// Why a failover changes message IDs.
package struct RenumberingReason: Codable, Hashable, Sendable, Error {
  package enum Kind: String, Codable, Sendable {
    /// The choice is `local`.
    case notChosen
    /// No series has begun, or the last one was ended by a change of the record.
    case noSeries
    /// The target may not have the same messages in the same order.
    case marked
    /// It is not known yet whether the last forced failover left anything behind.
    case unconfirmed
    /// It did leave something behind.
    case leftBehind
    /// A region that does not answer may have begun another epoch.
    case unknownEpoch
    /// History with local IDs has no level left.
    case exhausted
    case fewEpochs
    /// A broker or a voter runs an earlier release, or Apache Pulsar.
    case unsupported
    /// The regions could not be compared.
    case unchecked
    case differentMessages
    case unreplicatedSubscription

    /// The text still explains a kind of a later release.
    package init(from decoder: any Decoder) throws {
      self = Kind(rawValue: try decoder.singleValueContainer().decode(String.self)) ?? .noSeries
    }
  }

  static let maximumBytes: Int = 600

  package static let notChosen: RenumberingReason = RenumberingReason(.notChosen, "the namespace has local message IDs")

  package let kind: Kind
  /// A clause that can follow "because".
  package let text: String
  /// What to do about a mark, as an imperative clause.
  private var advice: String?

  var texts: [String] { [kind.rawValue, text, advice ?? ""] }

  /// Shortens a long text, because voters send the record often.
  package init(_ kind: Kind, _ text: String) {
    self.kind = kind
    let isLong: Bool = text.utf8.count > Self.maximumBytes
    self.text = isLong ? String(decoding: text.utf8.prefix(Self.maximumBytes - 6), as: UTF8.self) + "..." : text
  }

  package init(_ mark: SeriesMark) {
    self.init(mark.reason == .unreplicatedSubscription ? .unreplicatedSubscription : .marked, mark.description)
    advice = mark.remedy
  }

  /// A sentence that says how to make later failovers keep the IDs.
  /// - Parameter region: the region that should be active.
  package func remedy(for namespace: String, in region: String) -> String {
    let start: String =
      "`meridian failover run \(namespace) --to \(region) --message-ids shared`, which renumbers once."
    switch kind {
    case .notChosen, .noSeries, .leftBehind, .exhausted: return "Run \(start)"
    case .marked: return advice.map { "First \($0). Then run \(start)" } ?? "Run \(start)"
    case .unconfirmed: return "Wait until all regions are back. The brokers then check this by themselves."
    case .unknownEpoch, .unchecked: return "When all regions answer and have caught up, run \(start)"
    case .fewEpochs: return "Run `meridian failover reset-epochs \(namespace)`, and then \(start)"
    case .unsupported: return "When all brokers and voters have this release of Meridian, run \(start)"
    case .differentMessages:
      return "When all regions have the same messages (see `meridian verify \(namespace)`), run \(start) "
        + "If void transactions explain the difference, first replace the copy of the region that still shows them: "
        + "`meridian replication refill TOPIC --region REGION --replace`."
    case .unreplicatedSubscription:
      return "Replicate all subscriptions "
        + "(`meridian replication enable \(namespace) --regions REGIONS --subscriptions`), and run \(start)"
    }
  }
}
