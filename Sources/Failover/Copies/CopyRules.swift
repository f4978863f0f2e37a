import Bytes
import Catalog
import LogModel

/// Decides what this region's copy of a topic lacks. `theirs` must have been read before `own`. A value without I/O.
///
/// Retention moves no watermark, and many entries are not replicated, so it compares with what was confirmed.
package struct CopyRules {
  /// What has become of an entry that this region has published.
  package enum Presence: Sendable {
    /// The log has it, or has trimmed it.
    case held
    /// A younger ledger has its position.
    case reused
    /// It precedes the log, which has or has not got such entries back from a refill.
    case earlier(isRefilled: Bool)
    case missing
  }

  /// For the regions' clocks, and for the time that a message takes to arrive.
  private static let slackMs: Int64 = 10_000

  private let theirs: CopySummary
  /// Nil if the topic does not exist.
  private let own: CopySummary?
  private let peer: String
  private let record: CopyRecord
  private let earlier: Shortfall?
  /// Whether the other region is the active one.
  package var isStandby: Bool = false
  /// Whether no region is the active one, so that clients can move from any region to any other.
  package var areAllActive: Bool = false
  package var hasRetention: Bool = true
  /// The watermarks of all origins.
  package var ownHistory: [TopicTally.Origin: Position] = [:]
  /// When this region's copy was created.
  package var createdAtMs: Int64?

  package init(_ own: CopySummary?, against theirs: CopySummary, of peer: String, _ record: CopyRecord) {
    (self.theirs, self.own, self.peer, self.record) = (theirs, own, peer, record)
    earlier = record.shortfalls[peer]?.listed.first { $0.topic == theirs.topic }
  }

  package func loss(_ presence: (Shortfall.Entry) -> Presence) -> Shortfall? {
    var found: Shortfall? = anyLoss(presence)
    if let shortfall = found { found?.parts = parts(of: shortfall) }
    if let atMs = own?.hiddenAtMs, isRetained(Shortfall.Entry(ledgerID: -1, entryID: -1, storedAtMs: atMs)) {
      // Without a last entry, it lasts only as long as this copy.
      found = found ?? Shortfall(.different, in: theirs.topic)
      found?.hiddenAtMs = atMs
    }
    guard found?.kind == .deleted, mayHaveReturned else { return found }
    var returned = Shortfall(.deleted, in: theirs.topic)
    returned.restoredRegion = peer
    return returned
  }

  private func parts(of shortfall: Shortfall) -> [String]? {
    guard [.behind, .history, .deleted].contains(shortfall.kind) else { return nil }
    var parts: [String] = []
    if shortfall.kind != .behind, shortfall.last == nil {
      let origins: [TopicTally.Origin] =
        shortfall.formerRegion == nil ? Array(theirs.history.keys) : missingFormerOrigins
      for origin in origins {
        guard let entry = theirs.history[origin], ownHistory[origin] ?? .earliest < entry.position else { continue }
        parts.append("\(origin.region) \(entry.ledgerID):\(entry.entryID)")
      }
    }
    if shortfall.kind != .history, lacksConfirmed, let confirmed = theirs.confirmed {
      parts.append("confirmed \(confirmed.ledgerID):\(confirmed.entryID)")
    }
    if shortfall.kind == .behind, lacksSubscription {
      // A checksum, because a topic can have thousands.
      let names: [String] = missingSubscriptions.map { "\($0.name) \($0.generation ?? 0)" }.sorted()
      var sum: UInt32 = 0
      for byte in names.joined(separator: " ").utf8 { sum = (sum ^ UInt32(byte)) &* 16_777_619 }
      parts.append("subscriptions \(sum)")
    }
    return parts.sorted()
  }

  /// Whether the other region may have the topic only because it was restored to before a deletion in all regions. What
  /// the active region has is in use, so a standby needs it anyway.
  private var mayHaveReturned: Bool {
    guard let restoredAtMs = theirs.restoredAtMs, !isStandby, earlier?.isLoss != true,
      !record.hasCancelledRefill(of: theirs.topic)
    else { return false }
    return (theirs.received?.storedAtMs ?? Int64.min) < restoredAtMs
  }

  private func anyLoss(_ presence: (Shortfall.Entry) -> Presence) -> Shortfall? {
    let lasting: Shortfall? = lastingLoss(presence)
    // Accepting one loss must not hide the next.
    guard lasting == nil || earlier?.isAccepted == true, isBehind else { return lasting }
    return own == nil && !record.isRestored
      ? lasting ?? Shortfall(.deleted, in: theirs.topic) : Shortfall(.behind, in: theirs.topic)
  }

  /// Whether the other region should open its streams, which send what is missing or record a gap.
  package var needsStreams: Bool { (own != nil || record.isRestored) && (isBehind || lacksSubscription) }

  /// Whether a standby without the topic would lose replicated subscriptions. If it lacks no message, a stream repairs that.
  package var lacksSubscribedTopic: Bool { own == nil && lacksSubscription && !theirs.allowsDeletion }

  /// A warning that lasts as long as its messages.
  package var disorder: Shortfall? {
    let times: [Int64?] = [theirs.unjudgedAtMs, own?.appliedUnjudgedAtMs]
    if let atMs = times.compactMap({ $0 }).max(), let sinceMs = own?.retainsSinceMs, sinceMs &- Self.slackMs <= atMs {
      var warning = Shortfall(.order, in: theirs.topic, last: .init(ledgerID: -1, entryID: -1, storedAtMs: atMs))
      warning.mayBeVoid = true
      return warning
    }
    return earlier.flatMap { $0.kind == .order && $0.mayBeVoid == nil && $0.last.map(isRetained) == true ? $0 : nil }
  }

  package var mayLackKeys: Bool { isStandby && theirs.keys == .compacted && own?.keys ?? .compacted != .compacted }

  private func lastingLoss(_ presence: (Shortfall.Entry) -> Presence) -> Shortfall? {
    let isNeeded: Bool =
      hasRetention || theirs.keys ?? .trimmed != .trimmed || replicated.contains { $0.backlogEntries > 0 }
    // A key's value outlives the log's retention.
    let lasts: Bool = earlier?.hasOtherValues == true || earlier?.last.map(isRetained) == true
    let unread: Shortfall? = earlier?.kind == .different && lasts ? earlier : nil
    if let unread, !unread.isAccepted { return unread }
    for case let entry? in [
      theirs.received, earlier?.kind == .rolledBack || earlier?.kind == .deleted ? earlier?.last : nil,
    ]
    where isNeeded && isRetained(entry) {
      switch own == nil ? .missing : presence(entry) {
      case .held: continue
      // A clock that was set back looks the same.
      case .reused: guard record.isRestored || entry == earlier?.last else { continue }
      // A refill leaves out entries that no consumer gets, so only reading can judge it.
      case .earlier(let isRefilled):
        let isCut: Bool = record.hasCancelledRefill(of: theirs.topic) || isOpen(.rolledBack) && entry == earlier?.last
        guard isCut || !isRefilled && entry.storedAtMs > refilledAtMs else { continue }
      case .missing: break
      }
      return Shortfall(own == nil && !record.isRestored ? .deleted : .rolledBack, in: theirs.topic, last: entry)
    }
    if isNeeded, let region = missingFormerOrigins.first?.region {
      return Shortfall(.history, in: theirs.topic, formerRegion: region)
    }
    // Region lists also leave such a watermark behind, so it counts only after damage or without the topic.
    let isDamaged: Bool = record.isRestored || record.hasCancelledRefill(of: theirs.topic) || isOpen(.history)
    let isGone: Bool = own == nil && theirs.knowsCopy && !theirs.allowsDeletion
    let lacksHistory: Bool = theirs.history.contains { isRetained($1) && ownHistory[$0] ?? .earliest < $1.position }
    guard isNeeded, lacksHistory, isDamaged || isGone else { return unread }
    return Shortfall(isDamaged ? .history : .deleted, in: theirs.topic)
  }

  private var refilledAtMs: Int64 { record.lastRefillMs(of: theirs.topic, createdAtMs: createdAtMs) ?? .min }

  private func isOpen(_ kind: Shortfall.Kind) -> Bool { earlier?.kind == kind && earlier?.isAccepted == false }

  /// The regions that left before this standby joined, so that no stream brings their messages.
  private var missingFormerOrigins: [TopicTally.Origin] {
    guard isStandby, own != nil || !theirs.knowsCopy else { return [] }
    // A refill that has left nothing to repair has read the copies.
    let readAtMs: Int64 = record.shortfalls.isEmpty ? refilledAtMs : .min
    return (theirs.formerOrigins ?? []).filter { origin in
      ownHistory[origin] ?? .earliest <= .earliest
        && theirs.history[origin].map { isRetained($0) && $0.storedAtMs > readAtMs } == true
    }
  }

  private func isRetained(_ entry: Shortfall.Entry) -> Bool {
    theirs.retainsSinceMs.map { $0 &- Self.slackMs <= entry.storedAtMs } ?? false
  }

  private var isBehind: Bool { record.isRestored && (theirs.isResending || lacksSubscription) || lacksConfirmed }

  private var lacksConfirmed: Bool {
    guard let confirmed = theirs.confirmed, theirs.retainsSinceMs != nil else { return false }
    return own?.received.map { $0.position < confirmed } ?? !theirs.allowsDeletion
  }

  // MARK: Subscriptions

  private var replicated: [CopySummary.Subscription] { theirs.subscriptions.filter { $0.generation != nil } }

  private var copies: [Name: CopySummary.Subscription] {
    Dictionary((own?.subscriptions ?? []).map { (Name($0.name), $0) }) { $1 }
  }

  private var lacksSubscription: Bool { !missingSubscriptions.isEmpty }

  private var missingSubscriptions: [CopySummary.Subscription] {
    guard own != nil || isStandby else { return [] }
    let copies: [Name: CopySummary.Subscription] = copies
    return replicated.filter { one in
      copies[Name(one.name)].map { $0.generation ?? .max < one.generation ?? 0 } ?? true
    }
  }

  /// An active region's subscriptions that may need what their copies have discarded.
  package var exposedSubscriptions: [CopySummary.Subscription] {
    guard isStandby || areAllActive, let own else { return [] }
    let copies: [Name: CopySummary.Subscription] = copies
    return replicated.filter { one in
      guard one.backlogEntries > 0, let copy = copies[Name(one.name)], copy.generation == one.generation,
        theirs.isLoaded || copy.backlogEntries < one.backlogEntries
      else { return false }
      // Equal policies take effect minutes apart.
      if let bytes = theirs.evictionBytes, own.evictionBytes ?? .max >= bytes {
        if one.backlogBytes >= bytes { return false }
        // The regions' sizes differ, but an eviction leaves nearly the whole quota, less one message.
        let left: Int64? = own.evictionBytes.map { $0 &- $0 / 10 &- one.backlogBytes / one.backlogEntries }
        if one.backlogBytes >= bytes / 2, copy.backlogBytes >= left ?? .max { return false }
      }
      guard let ms = theirs.expiryMs, own.expiryMs ?? .max >= ms, let first = one.first else { return true }
      return first.ageMs < ms &- Self.slackMs
    }
  }

  /// Whether a backlog that begins with `next` has left `message` behind. One region is active in each epoch.
  package static func hasPassed(_ message: CopySummary.Message, next: CopySummary.Message) -> Bool {
    next.origin == message.origin ? next.position > message.position : next.epoch > message.epoch
  }
}
