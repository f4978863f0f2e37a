import Bytes
import Catalog
import LogModel

/// What a refill asks of the owner of one topic or partition. The names are on the wire: keep them.
package struct RefillStep: Codable, Hashable, Sendable {
  package enum Action: Codable, Hashable, Sendable {
    /// Reads the topic's ``RefillTopic``.
    case describe(target: String)
    /// In a source: reports what it has not sent yet.
    /// - Parameter through: the end of its own messages and subscriptions that the target needs; nil to leave them out.
    case progress(order: Int64, through: Position?)
    /// In the target: reports whether the other regions have all of its own messages and acknowledgements.
    case drain(order: Int64)
    /// In the target: deletes a drained copy, but not its policies. Saves its subscriptions first.
    case discard(order: Int64)
    /// In the target: reads the subscriptions that `discard` has saved and `subscribe` has not restored yet.
    case savedSubscriptions
    /// In the target: creates the topic with its partitions and schemas.
    case create(order: Int64, partitions: Int, schemas: [RefillTopic.Schema], replacesSchemas: Bool)
    /// In the target: creates a subscription of the region `from`.
    case subscribe(order: Int64, subscription: RefillTopic.Subscription, from: String)
    /// Reads what the topic's history says about transactions, from after a position.
    case examine(question: TransactionEvidence.Question, after: Position)
    /// In the target: hides transactions in any topic of the namespace.
    case hide(order: Int64, transactions: TransactionRanges)
    /// In the target: ignores the acknowledgements of these messages that the region `from` reports.
    case keepInputs(order: Int64, inputs: [TransactionEvidence.Input], from: String)
  }

  /// The most steps in one call, and so the most topics that a refill loads at a time.
  package static let batchSize: Int = 128

  package var topic: TopicName
  package var action: Action

  package init(_ topic: TopicName, _ action: Action) { (self.topic, self.action) = (topic, action) }
}

/// The result of a ``RefillStep``.
package struct RefillAnswer: Codable, Hashable, Sendable {
  package var isDone: Bool
  /// Why the step has failed, or why the topic is not moving.
  package var problem: String?
  /// Whether a relay waits at a hole in its own copy, or cannot send for another lasting reason.
  package var isBlocked: Bool = false
  /// What a finished step has left out.
  package var note: String?
  /// An upper bound.
  package var remainingBytes: Int64?
  /// For `describe`; nil if the topic does not exist.
  package var topic: RefillTopic?
  /// For `savedSubscriptions`.
  package var subscriptions: [RefillTopic.Subscription]?
  /// For `examine`; nil if the topic does not exist.
  package var evidence: TransactionEvidence?

  package init(isDone: Bool = true, problem: String? = nil) { (self.isDone, self.problem) = (isDone, problem) }
}

/// One region's copy of a topic or partition.
package struct RefillTopic: Codable, Hashable, Sendable {
  package struct Origin: Codable, Hashable, Sendable {
    package var region: String
    /// In decimal.
    package var incarnation: String
    package var position: Position

    package init(region: String, incarnation: UInt64, position: Position) {
      (self.region, self.incarnation, self.position) = (region, "\(incarnation)", position)
    }
  }

  /// One version of the schema, or the mark of a deletion.
  package struct Schema: Codable, Hashable, Sendable {
    package var type: Int
    /// In Base64.
    package var data: String
    package var properties: [String: String]
    package var timestampMs: Int64
    package var isDeleted: Bool
    /// Nil if the source's release numbers versions by their place in the list.
    package var version: Int64?
    package var authorRegion: String?
    package var authorIncarnation: UInt64?

    package init(type: Int, data: String, properties: [String: String], timestampMs: Int64, isDeleted: Bool) {
      (self.type, self.data, self.properties) = (type, data, properties)
      (self.timestampMs, self.isDeleted) = (timestampMs, isDeleted)
    }
  }

  /// A durable subscription.
  package struct Subscription: Codable, Hashable, Sendable {
    package var name: String
    package var properties: NameMap<String>
    /// True if its replication was turned off, whatever the namespace policy says.
    package var isExempt: Bool?
    /// Its start and its acknowledgements, as a subscription report in Base64; nil if it is not replicated.
    package var report: String?
    /// By region, the reports of further copies of a compacted topic. A copy can lack the acknowledgement of a value that its
    /// compaction had removed, but another source can send that value. A consumer would get it without its replacement.
    package var otherReports: [String: String]?
    /// The regions whose copies start after messages that are unacknowledged in this one.
    package var skippedIn: [String]?
    /// True if its last consumer read the compacted view, and so needs no replaced value.
    package var isTable: Bool?
    /// True if this copy has passed messages without an acknowledgement, which other copies may still need.
    package var hasDiscarded: Bool?

    package init(name: String, properties: NameMap<String>, report: String?) {
      (self.name, self.properties, self.report) = (name, properties, report)
    }
  }

  /// What topic compaction keeps of a copy.
  package struct Table: Codable, Hashable, Sendable {
    /// Whether messages were trimmed before compaction could keep them.
    package var beganLate: Bool
    /// When the origin stored the oldest message that is kept. Only if compaction began late.
    package var oldestMs: Int64?

    package init(beganLate: Bool) { self.beganLate = beganLate }
  }

  /// Nil if the copy is not compacted, or its region cannot send a compacted view.
  package var table: Table?
  /// Of the partitioned topic; 0 if there is none.
  package var partitions: Int = 0
  package var entries: Int64 = 0
  package var bytes: Int64 = 0
  /// The first entry that the copy ever had; nil if there is none, or it was trimmed.
  package var start: Position?
  package var end: Position = .earliest
  /// The first entry that it still stores.
  package var first: Position?
  /// By origin, the end of the last gap in its messages.
  package var gapEnds: [String: Position]?
  /// The messages that clients have published to this copy.
  package var localMessages: UInt64 = 0
  package var watermarks: [Origin] = []
  /// The origin of the oldest stored entry, unless it is a local one.
  package var oldest: Origin?
  /// The regions whose messages the copy has only from some point on.
  package var lateOrigins: [String] = []
  /// True if it has recorded that it lacks messages which their origin could no longer send.
  package var hasLoss: Bool?
  /// True if it has had transactions, and the namespace a failover that may have made some void in only some regions.
  package var mayHaveVoidOutput: Bool?
  /// True if it has had transactions.
  package var hasTransactions: Bool?
  /// True if clients get shared message IDs from this copy.
  package var showsSharedIDs: Bool?
  /// A region that cannot get its newest messages, because it has lost ones at their positions.
  package var unsendableTo: String?
  /// The regions that it is replicated to.
  package var destinations: [String] = []
  /// Whether the topic's own list of regions leaves out the target.
  package var excludesTarget: Bool = false
  /// In the order of their versions.
  package var schemas: [Schema] = []
  package var subscriptions: [Subscription] = []

  package init() {}

  /// Whether the copy has trimmed no message that `other` may keep.
  func covers(_ other: Table) -> Bool {
    guard start == nil else { return true }
    guard let table else { return false }
    return !table.beganLate || other.beganLate && (table.oldestMs ?? Int64.max) <= (other.oldestMs ?? Int64.max)
  }

  /// Whether the copy has a gap in the messages that the `origin`'s copy has published and still stores.
  func lacksMessages(of origin: String, storedIn copy: RefillTopic) -> Bool {
    guard copy.localMessages > 0, let first = copy.first, let last = gapEnds?[origin] else { return false }
    return first <= last && last <= copy.end
  }

  /// Whether the copy has never stored a message.
  package var isUnused: Bool { localMessages == 0 && entries == 0 && watermarks.isEmpty }
}
