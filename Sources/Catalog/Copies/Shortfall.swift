/// What this region's copy of a topic lacks, compared with one other region's. The names are stored, and on the wire.
package struct Shortfall: Codable, Hashable, Sendable {
  package enum Kind: String, Codable, CaseIterable, Sendable {
    /// Messages that were published here.
    case rolledBack
    /// Messages that only reading finds, so no audit clears it.
    case different
    /// The whole topic.
    case deleted
    /// Messages of a third region or an earlier incarnation, which only a refill sends.
    case history
    /// Confirmed messages or a subscription, which the other region can send again.
    case behind
    /// A subscription has passed messages that are unacknowledged in an active region.
    case discarded
    /// Keys of a topic that only the active region has compacted.
    case keys
    /// A failover has collected messages after newer ones.
    case order
    /// A kind of a later release.
    case other

    package init(from decoder: any Decoder) throws {
      self = Kind(rawValue: try decoder.singleValueContainer().decode(String.self)) ?? .other
    }

    /// False for the warnings, which must not prevent an election.
    package var isLoss: Bool { self != .discarded && self != .keys && self != .order }
  }

  /// An entry in its origin's log.
  package struct Entry: Codable, Hashable, Sendable {
    package let ledgerID: Int64
    package let entryID: Int64
    package let storedAtMs: Int64

    package init(ledgerID: Int64, entryID: Int64, storedAtMs: Int64) {
      (self.ledgerID, self.entryID, self.storedAtMs) = (ledgerID, entryID, storedAtMs)
    }
  }

  package let topic: TopicName
  package let kind: Kind
  /// The last missing entry. The other region's watermark can move past it.
  package let last: Entry?
  package var isAccepted: Bool = false
  /// The region that published the messages, if the namespace is no longer replicated there.
  package let formerRegion: String?
  /// With ``Kind/order``: the copy may show void transactions instead. An earlier release takes a new kind for a loss.
  package var mayBeVoid: Bool?
  /// With ``Kind/different``: the copy has the messages, but its compacted keys have other values.
  package var hasOtherValues: Bool?
  /// The region that has the deleted topic, if a restore from an older copy may have brought it back there.
  package var restoredRegion: String?
  /// Identifies each thing that is missing, so that an acceptance covers no later loss. Earlier releases omit it.
  package var parts: [String]?
  /// When the copy last hid a transaction that lost a part. If it lacks nothing else, the kind is ``Kind/different``.
  package var hiddenAtMs: Int64?

  /// Whether the copy stores the messages, and only hides them.
  package var isOnlyHidden: Bool { kind == .different && last == nil && hiddenAtMs != nil }

  /// Whether it puts this region in doubt.
  package var isLoss: Bool { kind.isLoss && restoredRegion == nil }

  package init(_ kind: Kind, in topic: TopicName, last: Entry? = nil, formerRegion: String? = nil) {
    (self.topic, self.kind, self.last, self.formerRegion) = (topic, kind, last, formerRegion)
  }

  fileprivate func covers(_ other: Shortfall) -> Bool {
    guard topic == other.topic, kind == other.kind, last == other.last else { return false }
    guard other.hiddenAtMs == nil || other.hiddenAtMs == hiddenAtMs else { return false }
    guard let parts, let found = other.parts else { return true }
    return Set(found).isSubset(of: parts)
  }
}

/// The shortfalls that one comparison has found. Its size does not grow with the namespace.
package struct Shortfalls: Codable, Hashable, Sendable {
  package static let mostListed: Int = 100

  package private(set) var listed: [Shortfall] = []
  /// The number of further losses, and how many of those an operator has accepted.
  private var unlisted: UInt32 = 0
  private var acceptedUnlisted: UInt32 = 0
  /// Further losses that no audit would find again.
  private var untracked: UInt32 = 0

  package init(_ all: [Shortfall] = []) { for one in all { add(one) } }

  package var isEmpty: Bool { listed.isEmpty && unlisted == 0 && untracked == 0 }
  package var open: [Shortfall] { listed.filter { !$0.isAccepted } }
  package var openUnlisted: Int { max(0, Int(unlisted) - Int(acceptedUnlisted)) + Int(untracked) }
  package var hasLoss: Bool { openUnlisted > 0 || open.contains(where: \.isLoss) }

  /// Replaces an earlier one of the same topic.
  package mutating func add(_ shortfall: Shortfall) {
    if let index = listed.firstIndex(where: { $0.topic == shortfall.topic }) { return listed[index] = shortfall }
    guard listed.count >= Self.mostListed else { return listed.append(shortfall) }
    guard shortfall.isLoss else { return }
    if let index = listed.lastIndex(where: { !$0.isLoss }) { return listed[index] = shortfall }
    unlisted = UInt32(clamping: Int(unlisted) + 1)
  }

  /// For a loss that an audit knows only from this list.
  mutating func track(_ shortfall: Shortfall) {
    guard !listed.contains(where: { ($0.topic, $0.kind, $0.last) == (shortfall.topic, shortfall.kind, shortfall.last) })
    else { return }
    guard shortfall.kind.isLoss || !listed.contains(where: { $0.topic == shortfall.topic && $0.kind.isLoss }) else {
      return
    }
    let before: UInt32 = unlisted
    add(shortfall)
    if exchange(&unlisted, with: before) != before { untracked = UInt32(clamping: Int(untracked) + 1) }
  }

  mutating func remove(where isRepaired: (TopicName) -> Bool) { listed.removeAll { isRepaired($0.topic) } }

  mutating func accept() {
    for index in listed.indices { listed[index].isAccepted = true }
    (acceptedUnlisted, untracked) = (unlisted, 0)
  }

  /// Keeps what was accepted. A partial comparison only adds.
  func updated(with found: Shortfalls, isWhole: Bool) -> Shortfalls {
    var next: Shortfalls = isWhole ? Shortfalls() : self
    for var one in found.listed {
      one.isAccepted = listed.contains { $0.isAccepted && $0.covers(one) }
      next.add(one)
    }
    next.unlisted = isWhole ? found.unlisted : max(unlisted, found.unlisted, min(next.unlisted, 1))
    next.untracked = untracked
    next.acceptedUnlisted = min(acceptedUnlisted, next.unlisted)
    return next
  }
}
