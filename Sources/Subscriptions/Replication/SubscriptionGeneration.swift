import TopicLog

/// Tells the history of a subscription before a reset or a deletion from the history after it.
package struct SubscriptionGeneration: Hashable, Sendable {
  /// How another region's generation relates to this one.
  enum Relation: Hashable, Sendable {
    /// The report was made before a reset that this region knows. It is ignored.
    case outdated
    /// The acknowledgements apply.
    case current
    /// The acknowledgements apply, and the other region had the subscription before this one created its own.
    case startedEarlier
    /// The subscription was reset. This region moves to the new start.
    case newer
    /// It was created after a deletion, or reset, and that does not apply to this copy. This region takes the epoch and keeps
    /// its position.
    case concurrent
  }

  /// Leaves room to count on from any time that a peer names.
  static let validTimes: ClosedRange<Int64> = 0...1 << 60

  /// 0, or the time of the last reset. It always exceeds the epoch that it replaces, whatever the clocks say.
  package internal(set) var epoch: Int64
  /// When the start was chosen; 0 for a subscription that existed before it was replicated.
  package internal(set) var startedAtMs: Int64
  /// Where the start was chosen.
  package internal(set) var region: String
  /// Whether the epoch comes from a reset, and not from a creation after a deletion.
  var isReset: Bool = false
  /// The namespace's failover epoch in which the start was chosen; nil if that is unknown.
  private(set) var failoverEpoch: Int?

  /// The first generation of a subscription.
  /// - Parameter deletion: the epoch at which an earlier subscription of the same name was deleted.
  package init(in region: String, startedAtMs: Int64, after deletion: Int64? = nil, failoverEpoch: Int? = nil) {
    (self.region, self.startedAtMs, epoch) = (region, startedAtMs, deletion.map { $0 + 1 } ?? 0)
    self.failoverEpoch = failoverEpoch
  }

  /// The epoch of a reset or deletion at this time.
  package func nextEpoch(nowMs: Int64) -> Int64 { max(nowMs, epoch + 1, startedAtMs + 1) }

  func reset(in region: String, nowMs: Int64, failoverEpoch: Int? = nil) -> SubscriptionGeneration {
    var next = SubscriptionGeneration(in: region, startedAtMs: nowMs, failoverEpoch: failoverEpoch)
    (next.epoch, next.isReset) = (nextEpoch(nowMs: nowMs), true)
    return next
  }

  /// A deletion does not apply to a subscription that was created or reset after it.
  package func isDeleted(by deletion: Int64) -> Bool { deletion > max(epoch, startedAtMs) }

  /// - Parameters:
  ///   - isInUse: whether this copy has consumers, which protects it from a deletion.
  ///   - usedIn: the failover epoch of this copy's last use, which protects it from the resets of earlier epochs.
  func relation(of other: SubscriptionGeneration, isInUse: Bool = false, usedIn: Int = 0) -> Relation {
    guard other.epoch >= epoch else { return .outdated }
    // A consumer that found no copy after the failover has no position worth keeping.
    let isSubstitute: Bool = epoch == 0 && (failoverEpoch ?? 0) >= usedIn
    if other.epoch > epoch, (other.failoverEpoch ?? .max) < usedIn, !isSubstitute { return .concurrent }
    if other.epoch > epoch { return other.isReset || isDeleted(by: other.epoch - 1) && !isInUse ? .newer : .concurrent }
    let isEarlier = (other.startedAtMs, other.region) < (startedAtMs, region)
    return startedAtMs > 0 && isEarlier ? .startedEarlier : .current
  }
}

extension SubscriptionGeneration {
  var coded: CodedGeneration {
    var coded = CodedGeneration()
    (coded.epoch, coded.startedAtMs, coded.region) = (epoch, startedAtMs, region)
    (coded.isReset, coded.nextFailoverEpoch) = (isReset, Self.encoded(failoverEpoch: failoverEpoch))
    return coded
  }

  static func encoded(failoverEpoch: Int?) -> UInt32 { failoverEpoch.map { UInt32(clamping: $0 + 1) } ?? 0 }

  static func decoded(failoverEpoch next: UInt32) -> Int? { next == 0 ? nil : Int(next) - 1 }

  /// Nil if the record is damaged.
  package init?(savedIn saved: CursorReplication) {
    guard let decoded = try? Self(CodedRecord(serializedBytes: saved.record).generation) else { return nil }
    self = decoded
  }

  init(_ coded: CodedGeneration) throws(InvalidReport) {
    guard [coded.epoch, coded.startedAtMs].allSatisfy({ (0..<(1 << 62)).contains($0) }) else {
      throw InvalidReport("an epoch is out of range")
    }
    isReset = coded.isReset
    failoverEpoch = Self.decoded(failoverEpoch: coded.nextFailoverEpoch)
    (epoch, startedAtMs, region) = (coded.epoch, coded.startedAtMs, try InvalidReport.checked(region: coded.region))
  }
}
