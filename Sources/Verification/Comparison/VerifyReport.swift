import Catalog
import Statistics

/// The result of a verification: what `meridian verify --json` prints.
package struct VerifyReport: Encodable, Sendable {
  /// A later case takes precedence over an earlier one.
  package enum Verdict: String, Encodable, CaseIterable, Sendable {
    case equal, explained, notCompared, different
  }

  /// Messages of one origin in one topic partition that are wrong in one region in the same way.
  package struct Difference: Encodable, Sendable {
    package enum Kind: String, Encodable, Sendable {
      case missing, changed, duplicated, outOfOrder
      /// They are in the origin's replication backlog, which did not move.
      case stalled
      /// They did not arrive in time, but earlier ones did.
      case catchingUp
      case gap
      /// The region stores them, but has not applied their transaction.
      case void
      /// Keys of a compacted topic that have no value in the region, or another one.
      case missingKey, differentValue

      package var verdict: Verdict {
        self == .gap || self == .void ? .explained : self == .catchingUp ? .notCompared : .different
      }
    }

    package struct Message: Encodable, Sendable {
      package let originPosition: String
      package let storedAt: String?
      /// A region that has the message, and its ID there.
      package let heldBy: String
      package let messageId: String
      /// The ID of a changed or duplicated copy, in the region of the difference.
      package var differingMessageId: String?

      init(_ place: EntryPlace, in region: String) {
        (originPosition, storedAt) = ("\(place.position)", ISO8601.string(ms: place.storedAtMs))
        (heldBy, messageId) = (region, "\(place.local)")
      }
    }

    package let topic: TopicName
    package let region: String
    package let origin: MessageOrigin
    package let kind: Kind
    package let reason: String?
    package var messages: Int
    package let first: Message
  }

  /// Messages that one region stores after those of a later failover epoch, and so in another order than they were published.
  package struct Late: Encodable, Sendable {
    package let topic: TopicName
    package let region: String
    package let messages: Int
  }

  /// Something that should have been compared, and was not.
  package struct Omission: Encodable, Hashable, Sendable {
    package let region: String?
    package let topic: TopicName?
    package let reason: String
    /// Whether a request has failed, as opposed to there being nothing to compare.
    package let isFailure: Bool

    private enum CodingKeys: String, CodingKey { case region, topic, reason }

    package init(region: String?, topic: TopicName? = nil, reason: String, isFailure: Bool = false) {
      (self.region, self.topic, self.reason, self.isFailure) = (region, topic, reason, isFailure)
    }
  }

  /// What lay outside the comparison.
  package struct Outside: Encodable, Sendable {
    /// Messages that at least one region no longer retains.
    package var beyondRetention: Int = 0
    /// Messages that are meant for only one of the compared regions.
    package var notReplicated: Int = 0
    /// Messages that were read, but published after the start.
    package var newer: Int = 0
    package var fromPulsar: Int = 0
    package var unreplicatedTopics: Int = 0
    /// Topics whose compacted view reaches further back than the log, and was not compared.
    package var compactedTopics: Int = 0
    /// By origin, then by region: messages that several regions have, but that the origin does not replicate to this one.
    package var notSent: [String: [String: Int]] = [:]
  }

  /// The messages of one origin that were compared.
  package struct Origin: Encodable, Sendable {
    package let origin: MessageOrigin
    package let isEarlierIncarnation: Bool
    package var comparedMessages: Int = 0
    /// How many of them each region holds.
    package var regions: [String: Int] = [:]
  }

  package let schemaVersion: Int = 1
  package private(set) var verdict: Verdict = .notCompared
  /// Messages that at least two regions hold. Each counts once.
  package var comparedMessages: Int = 0
  package var comparedBytes: Int = 0
  /// Keys of compacted topics whose values were compared.
  package var comparedKeys: Int = 0
  package var topics: Int = 0
  package var regions: [String] = []
  package var excludedRegions: [String] = []
  package var origins: [Origin] = []
  package var schemas: [SchemaDifference] = []
  package var outside: Outside = Outside()
  package var differences: [Difference] = []
  package var late: [Late] = []
  package var notCompared: [Omission] = []
  package var exportedMessages: Int?

  package init() {}

  mutating func add(_ other: VerifyReport) {
    let counts: [WritableKeyPath<Self, Int>] = [
      \.comparedMessages, \.comparedBytes, \.comparedKeys, \.topics, \.outside.beyondRetention, \.outside.notReplicated,
      \.outside.newer, \.outside.fromPulsar, \.outside.unreplicatedTopics, \.outside.compactedTopics,
    ]
    for count in counts { self[keyPath: count] += other[keyPath: count] }
    outside.notSent.merge(other.outside.notSent) { $0.merging($1, uniquingKeysWith: +) }
    schemas += other.schemas
    regions = Set(regions + other.regions).sorted()
    differences += other.differences
    late += other.late
    notCompared += other.notCompared
    for row in other.origins {
      guard let index = origins.firstIndex(where: { $0.origin == row.origin }) else {
        origins.append(row)
        continue
      }
      origins[index].comparedMessages += row.comparedMessages
      origins[index].regions.merge(row.regions, uniquingKeysWith: +)
    }
  }

  /// Sorts the findings and sets the verdict.
  package mutating func conclude() {
    if comparedMessages == 0, comparedKeys == 0, differences.isEmpty, notCompared.isEmpty {
      notCompared = [Omission(region: nil, reason: "no message is stored in more than one region")]
    }
    // The partitions of a topic share its schemas.
    schemas = Set(schemas).sorted { $0.isFault == $1.isFault ? $0.description < $1.description : $0.isFault }
    origins.sort { $0.origin < $1.origin }
    differences.sort { $0.topic < $1.topic }
    late.sort { ($0.topic, $0.region) < ($1.topic, $1.region) }
    func key(_ one: Omission) -> (String, String, String) {
      (one.topic?.description ?? "", one.region ?? "", one.reason)
    }
    notCompared = Set(notCompared).sorted { key($0) < key($1) }
    let found: [Verdict] = differences.map(\.kind.verdict) + (notCompared.isEmpty ? [] : [.notCompared])
    verdict = Verdict.allCases.last(where: found.contains) ?? .equal
    if schemas.contains(where: \.isFault) { verdict = .different }
  }
}
