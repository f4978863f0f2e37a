import Catalog

/// One deletion of a topic in all regions, as this region knows it.
///
/// Every region that learns of it deletes its copy and forwards it to the regions that it replicates the topic to. Until such a
/// region has answered, no entry of the topic is exchanged with it: its backlog would bring the topic back, and entries of a
/// new topic of the same name would be deleted with its old copy.
package struct GlobalDeletion: Codable, Hashable, Sendable {
  /// Identifies a deletion in every region.
  package struct ID: Codable, Hashable, Sendable {
    /// The region in which the operator ran the command.
    package var origin: String
    package var number: Int64

    package init(origin: String, number: Int64) { (self.origin, self.number) = (origin, number) }
  }

  /// How a deletion ended in one region. The names are stored.
  package enum Outcome: String, Codable, Hashable, Sendable {
    /// The topic was deleted, or did not exist.
    case deleted
    /// The topic was created after the deletion, and is kept.
    case recreated
    /// The topic is not replicated with that region, or no longer is, and is kept there.
    case notReplicated
    /// The region runs Apache Pulsar or Meridian 0.1.
    case unsupported
    /// The namespace is protected in that region, which keeps the topic.
    case protected
  }

  /// Another region that must learn of the deletion.
  package struct Target: Codable, Hashable, Sendable {
    package let region: String
    /// Whether the namespace listed the region, as opposed to a policy of the topic.
    package let isListedByNamespace: Bool
    /// Nil while the region has not answered.
    package fileprivate(set) var outcome: Outcome? {
      get { isProtected == true ? .protected : storedOutcome }
      set { (storedOutcome, isProtected) = newValue == .protected ? (.notReplicated, true) : (newValue, nil) }
    }
    /// Never `protected`, which earlier releases cannot read.
    private var storedOutcome: Outcome?
    private var isProtected: Bool?
    fileprivate var answeredAtMs: Int64?

    private enum CodingKeys: String, CodingKey {
      case region, isListedByNamespace, isProtected, answeredAtMs
      case storedOutcome = "outcome"
    }

    package init(_ region: String, isListedByNamespace: Bool, outcome: Outcome? = nil) {
      (self.region, self.isListedByNamespace) = (region, isListedByNamespace)
      self.outcome = outcome
    }
  }

  package let id: ID
  /// When the operator ran the command, by this region's clock.
  package let deletedAtMs: Int64
  /// A local topic that was created after this time is not the one that was deleted.
  package let createdThroughMs: Int64
  /// Nil until the local copy has been dealt with.
  package fileprivate(set) var local: Outcome?
  package fileprivate(set) var targets: [Target]
  fileprivate var changedAtMs: Int64

  /// - Parameter knownCreationMs: of the copy that the operator saw, which is deleted even if the clock was set back since.
  package init(id: ID, deletedAtMs: Int64, knownCreationMs: Int64? = nil, targets: [Target]) {
    (self.id, self.deletedAtMs, self.targets) = (id, deletedAtMs, targets)
    createdThroughMs = max(deletedAtMs, knownCreationMs ?? .min)
    changedAtMs = deletedAtMs
  }

  /// The regions that have not answered.
  package var pending: [Target] { targets.filter { $0.outcome == nil } }

  package var isFinished: Bool { local != nil && pending.isEmpty }

  /// Whether a local topic with this creation time is deleted; nil if the topic stores nothing.
  package func covers(createdAtMs: Int64?) -> Bool { createdAtMs.map { $0 <= createdThroughMs } ?? true }
}

/// The deletions in all regions of one topic name that are unfinished or recent. Stored as one record.
///
/// Stored times are only compared, so that those of a damaged record cannot overflow.
package struct GlobalDeletions: Codable, Hashable, Sendable {
  /// Unfinished deletions of one name.
  package static let limit: Int = 64
  /// A finished deletion is remembered for this long, so that a forwarded duplicate is recognized.
  static let retentionMs: Int64 = 3_600_000
  /// A PRODUCER command that a region sent before it deleted its copy may arrive this long after its answer.
  static let graceMs: Int64 = 2000

  /// A topic or a partitioned topic.
  package let topic: TopicName
  /// Oldest first.
  package private(set) var all: [GlobalDeletion] = []

  package init(of topic: TopicName) { self.topic = topic }

  package subscript(id: GlobalDeletion.ID) -> GlobalDeletion? { all.first { $0.id == id } }

  /// The oldest deletion that has not been carried out in this region.
  package var nextLocal: GlobalDeletion? { all.first { $0.local == nil } }

  /// Records a deletion, unless it is known already. Throws if too many are unfinished.
  package mutating func add(_ deletion: GlobalDeletion) throws(BrokerError) {
    guard self[deletion.id] == nil else { return }
    if all.count >= Self.limit {
      guard let finished = all.firstIndex(where: \.isFinished) else {
        throw BrokerError(
          .tooManyRequests,
          """
          Topic \(topic) has \(Self.limit) deletions that other regions have not confirmed; restore the \
          connections to those regions first
          """)
      }
      all.remove(at: finished)
    }
    all.append(deletion)
  }

  /// The local copy has been dealt with. The first outcome stays.
  package mutating func finishLocally(_ id: GlobalDeletion.ID, _ outcome: GlobalDeletion.Outcome, nowMs: Int64) {
    guard let index = all.firstIndex(where: { $0.id == id && $0.local == nil }) else { return }
    (all[index].local, all[index].changedAtMs) = (outcome, nowMs)
  }

  /// Another region has answered, or will not be asked again. The first outcome stays.
  package mutating func finish(
    _ id: GlobalDeletion.ID, in region: String, _ outcome: GlobalDeletion.Outcome, nowMs: Int64
  ) {
    guard let index = all.firstIndex(where: { $0.id == id }),
      let target = all[index].targets.firstIndex(where: { $0.region == region && $0.outcome == nil })
    else { return }
    all[index].targets[target].outcome = outcome
    all[index].targets[target].answeredAtMs = nowMs
    all[index].changedAtMs = nowMs
  }

  /// Forgets deletions that finished long ago.
  package mutating func expire(nowMs: Int64) {
    all.removeAll { $0.isFinished && $0.changedAtMs <= nowMs - Self.retentionMs }
  }

  /// Whether entries of the topic must not be exchanged with a region yet.
  package func awaits(_ region: String) -> Bool {
    all.contains { $0.local == nil || $0.targets.contains { $0.region == region && $0.outcome == nil } }
  }

  /// Whether a stream of this region must not create the topic, because it may be a late one of the deleted copy.
  package func forbidsCreation(by region: String, nowMs: Int64) -> Bool {
    all.contains { deletion in
      deletion.targets.contains { target in
        guard target.region == region, target.outcome == .deleted, let answered = target.answeredAtMs else {
          return false
        }
        return answered <= nowMs && answered > nowMs - Self.graceMs
      }
    }
  }
}
