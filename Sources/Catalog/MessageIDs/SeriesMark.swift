/// Why a region may have other messages or subscriptions than the rest of a ``MessageIDSeries``. A failover to it renumbers.
/// The names are stored, and on the wire.
package struct SeriesMark: Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Reason: String, Codable, CaseIterable, Sendable {
    case notEnrolled, partialMessage, pulsarMessage, foreignMessage, lateMessage, missingMessages, gap, refill, restore
    case compactedView, unreplicatedSubscription, regionRemoved, deletion, truncation, indexFull
    case rivalActivation
    /// A reason of a later release.
    case other

    package init(from decoder: any Decoder) throws {
      self = Reason(rawValue: try decoder.singleValueContainer().decode(String.self)) ?? .other
    }
  }

  private static let longestName: Int = 1024

  package let reason: Reason
  /// Where the difference arose. The regions that receive its later entries take over the mark.
  package let region: String
  package let topic: String?

  package init(_ reason: Reason, region: String, topic: TopicName? = nil) {
    (self.reason, self.region) = (reason, region)
    self.topic = topic.flatMap { $0.description.utf8.count <= Self.longestName ? $0.description : nil }
  }

  package var description: String { "\(region) \(event)" + (topic.map { " (\($0))" } ?? "") }

  /// What has to change before a planned failover can start another series; nil if nothing is known to.
  package var remedy: String? {
    switch reason {
    case .partialMessage: "send every message to all regions, and wait until retention has removed the others"
    case .pulsarMessage: "stop replicating the namespace with Apache Pulsar"
    case .unreplicatedSubscription: "replicate all subscriptions with `meridian replication enable --subscriptions`"
    case .gap, .deletion, .truncation:
      "refill the topic (see `meridian replication refill --help`), or wait until all regions retain the same messages"
    case .indexFull: "shorten the topic's retention"
    default: nil
    }
  }

  /// Refuses what no region sends.
  package func validate() throws(PolicyError) {
    guard NamespaceName.isValidPart(region), max(region.utf8.count, topic?.utf8.count ?? 0) <= Self.longestName,
      topic.map({ (try? TopicName($0)) != nil }) != false
    else { throw PolicyError(.badRequest, "Invalid series mark: expected the names of a region and a topic") }
  }

  private var event: String {
    switch reason {
    case .notEnrolled: "was added, rebuilt or restored after IDs became shared, or a later comparison did not finish"
    case .partialMessage: "stored a message that is not sent to every region"
    case .pulsarMessage: "received a message from Apache Pulsar"
    case .foreignMessage: "received a message from a region that was not the active one"
    case .lateMessage: "received late messages after a forced failover"
    case .missingMessages: "received new messages while it lacked earlier ones"
    case .gap: "recorded a replication gap"
    case .refill: "was refilled"
    case .restore: "restored data from a backup or from orphaned ledgers"
    case .compactedView: "replicated a compacted view in place of trimmed messages"
    case .unreplicatedSubscription: "had a durable subscription that was not replicated"
    case .regionRemoved: "stopped replicating to another region"
    case .deletion: "deleted only its own copy of a topic"
    case .truncation: "truncated its copy of a topic"
    case .indexFull: "reached the size limit of a message ID index"
    case .rivalActivation: "saw two activations in the same epoch"
    case .other: "differs from the other regions"
    }
  }
}
