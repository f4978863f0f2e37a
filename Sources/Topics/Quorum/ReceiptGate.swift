import Catalog
import Compaction
import Election
import EventLoops
import Queues
import TopicLog

/// Decides when the receipts of a topic with a replication quorum may be sent.
///
/// An entry is safe when enough regions store it. A receipt is released if its entry lies before the oldest entry that
/// is not safe, or was stored less than the maximum lag after it. Verdicts come in the order of ``hold(_:now:)``.
/// The value has no clock, I/O or payload.
struct ReceiptGate: Sendable {
  /// A hash of a producer's name that is the same in every process (FNV-1a).
  struct Sender: Hashable, Sendable {
    private let hash: UInt64

    init(_ name: String) { hash = name.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 } }

    /// Bounds the saved failures. A collision can only turn the receipt of a duplicate into an error.
    var bucket: Int { Int(hash % 4093) }
  }

  struct Entry: Sendable {
    enum Kind: Sendable {
      case message, chunk, lastChunk
      /// A message that was sent again. Its first copy is somewhere before it.
      case duplicate
      /// An error that must not overtake the receipts of its producer.
      case answer
    }

    var kind: Kind = .message
    /// For a transactional entry under a synchronous quorum, the gate's ``ReceiptGate/round``; otherwise 0.
    var round: UInt32 = 0
    var position: Position = .earliest
    var sender: Sender
    var sequence: Int64 = 0
    /// The remote regions that it goes to; nil for all.
    var audience: [String]?
    var since: NIODeadline = .distantPast
  }

  enum Verdict: Sendable {
    case release, fail
    /// The failure of a transactional entry.
    case unvouched
  }

  /// The end of the log, whose messages wait for a synchronous quorum.
  struct Unsettled: Equatable, Sendable {
    var after: Position
    /// False if an earlier owner may have sent receipts for some of them since it last saved its record.
    var isExact: Bool
  }

  /// A round that has always ended, for an inherited entry of an earlier epoch.
  static let endedRound: UInt32 = 1

  /// How many entries of an earlier owner are in memory at a time.
  static let inheritanceBatch: Int = 1000
  /// Beyond this many records of acknowledged entries that are not safe, receipts are held even within the maximum lag.
  private static let maximumAtRisk: Int = 100_000

  private(set) var activation: QuorumActivation
  private(set) var copies: RegionCopies
  /// Entries of an earlier owner that are not known to be safe, and the part of its log that is still to be read.
  private var inherited: Deque<Entry> = []
  private var unread: (after: Position, through: Position)?
  /// The end of a log that had local entries and no record, until the standbys are known to have passed it. An earlier
  /// owner may have held receipts for any of those entries.
  private var unrecorded: Position?
  /// Acknowledged within the maximum lag, and not safe yet.
  private var atRisk: Deque<Entry> = []
  private var held: Deque<Entry> = []
  /// The records of transactions that somebody waits for. They hold no receipt back.
  private var records: Deque<Entry> = []
  /// A new failover epoch and a weaker quorum each end a round. Its transactional entries then fail.
  private var currentRound: UInt32 = endedRound + 1
  private var settled: Position
  private var failures: [Int: Int64]
  /// The message of each producer of which a chunk has failed.
  private var brokenMessages: [Sender: Int64] = [:]
  private let createdAt: NIODeadline
  /// When a permit last began to await a standby. The standby is not to blame for the time before.
  private var awaitingSince: NIODeadline = .distantPast

  /// - Parameter hasLocalEntries: false if no client has ever published here, so that there is nothing to catch up on.
  init(
    _ quorum: ReplicationQuorum, regions: Set<String>, saved: QuorumRecord?, head: Position, hasLocalEntries: Bool,
    now: NIODeadline
  ) {
    activation = QuorumActivation(quorum, established: hasLocalEntries ? saved?.quorum : quorum, head: head, now: now)
    copies = RegionCopies(starts: saved?.starts ?? [:])
    copies.setRegions(regions)
    failures = saved?.failures ?? [:]
    settled = hasLocalEntries ? saved?.settled ?? head : head
    createdAt = now
    if settled < head { unread = (settled, head) }
    if hasLocalEntries, saved == nil { unrecorded = head }
  }

  var heldCount: Int { held.count }
  var hasTooFewRegions: Bool { copies.count < activation.wanted.regions - 1 }
  /// Since when receipts are held; nil if none are.
  var holdingSince: NIODeadline? { isInheriting ? createdAt : oldestHeld?.since }
  /// The rule for new receipts. A standby can be elected at any time, so under a lease there is no grace for catching up.
  var rule: ReplicationQuorum? { copies.fence == nil ? activation.enforced : activation.wanted }
  /// What a transactional entry is held with; 0 unless the rule is synchronous.
  var round: UInt32 { rule?.maxLagMs == 0 ? currentRound : 0 }
  /// The oldest entry that waits for regions to vouch for it.
  var awaitedVouch: Position? {
    records.first?.position ?? (inherited.first ?? held.first).flatMap { $0.round == 0 ? nil : $0.position }
  }
  private var oldestHeld: Entry? {
    guard let record = records.first else { return held.first }
    return held.first.flatMap { $0.since <= record.since ? $0 : nil } ?? record
  }
  var isInheriting: Bool { unread != nil || !inherited.isEmpty }
  /// Whether one inherited entry stands in for the whole unrecorded log.
  private var awaitsUnrecorded: Bool { unrecorded != nil && !inherited.isEmpty }

  /// What to save; nil until a quorum is in force.
  var record: QuorumRecord? {
    guard !awaitsUnrecorded, let quorum = activation.established else { return nil }
    return QuorumRecord(quorum: quorum, settled: settled, starts: copies.starts, failures: failures)
  }

  /// Nil if nothing waits, or unless a synchronous quorum is in force under a lease.
  var unsettled: Unsettled? {
    guard copies.fence != nil, activation.established?.maxLagMs == 0, unrecorded == nil || !isInheriting,
      atRisk.isEmpty,
      isInheriting || !held.isEmpty
    else { return nil }
    return Unsettled(after: settled, isExact: !isInheriting)
  }

  /// No message before this position waits for the quorum; nil if none waits at all.
  var firstWaiting: Position? {
    if let entry = inherited.first { return entry.position }
    if let unread { return unread.after.successor }
    return atRisk.isEmpty ? held.first { $0.position > .earliest }?.position : settled.successor
  }

  /// The regions that keep receipts held, or the quorum from taking effect.
  var awaitedRegions: [String] {
    if holdingSince != nil, let oldest = inherited.first ?? atRisk.first ?? oldestHeld {
      return copies.awaited(for: oldest.position, audience: oldest.audience, needsVouch: oldest.round != 0)
    }
    return activation.target.map { copies.awaited(for: $0, audience: nil) } ?? []
  }

  /// Whether the region has no permit, so that no receipt can be released.
  var isSuspended: Bool { copies.fence.map { $0.permit == nil } ?? false }

  /// The regions that have kept a receipt held for so long that the region may continue without them.
  func stalledRegions(now: NIODeadline, for time: TimeAmount = .milliseconds(ElectionTiming.alone)) -> [String] {
    guard !isSuspended, let since = holdingSince, now - max(since, awaitingSince) >= time else { return [] }
    return awaitedRegions
  }

  /// Whether a producer may have stored messages whose receipts cannot be released yet.
  func holdsMessages(of sender: Sender) -> Bool { isInheriting || held.contains { $0.sender == sender } }

  /// Whether the quorum can never vouch for a record, as in a gap, but could for a copy of it at the end of the log.
  func hasMissed(recordAt position: Position) -> Bool {
    guard let rule, round != 0 else { return false }
    func isLost(_ position: Position) -> Bool {
      copies.fate(of: position, audience: nil, regions: rule.regions, needsVouch: true) == .lost
    }
    return isLost(position) && !isLost(.latest)
  }

  // MARK: Events

  mutating func apply(_ quorum: ReplicationQuorum, regions: Set<String>, head: Position, now: NIODeadline) {
    copies.setRegions(regions)
    guard quorum != activation.wanted else { return }
    if let rule, rule.weakened(to: quorum) != rule { currentRound += 1 }
    activation.want(quorum, head: head, now: now)
  }

  mutating func apply(_ standing: RegionCopies.Standing) {
    if standing.epoch != copies.standing.epoch { currentRound += 1 }
    copies.standing = standing
  }

  /// - Parameter fence: nil if the namespace needs no lease.
  mutating func apply(_ fence: QuorumFence?, now: NIODeadline) {
    let before: [String] = copies.fence?.permit?.awaited ?? []
    if fence?.permit?.awaited.allSatisfy(before.contains) == false { awaitingSince = now }
    copies.fence = fence
    guard let unrecorded else { return }
    if fence?.permit == nil {
      inherited = []
    } else if inherited.isEmpty, activation.established == nil {
      inherited.append(Entry(kind: .answer, position: unrecorded, sender: Sender("")))
    }
  }

  /// - Parameter head: the end of the log. Every local entry up to it has been passed to ``hold(_:now:)``.
  mutating func update(_ progress: ReplicatorProgress, head: Position, now: NIODeadline) {
    if !isInheriting, atRisk.isEmpty, held.isEmpty { settled = head }
    copies.update(progress, settled: settled)
    activation.advance(copies, head: head, now: now)
  }

  mutating func hold(_ entry: consuming Entry, now: NIODeadline) {
    entry.since = now
    held.append(entry)
  }

  /// Waits until a synchronous quorum vouches for a transaction's record. ``nextRecord()`` returns the ticket.
  mutating func hold(recordAt position: Position, ticket: Int64, now: NIODeadline) {
    let round: UInt32 = max(round, Self.endedRound)
    records.append(Entry(round: round, position: position, sender: Sender(""), sequence: ticket, since: now))
  }

  /// The position after which the log must be read for ``inherit(_:through:)``; nil if nothing is needed now.
  var nextInheritance: Position? { inherited.isEmpty ? unread?.after : nil }

  /// Takes the local entries among those that were read up to `last`; nil at the end of the log.
  mutating func inherit(_ entries: [Entry], through last: Position?) {
    guard let end = unread?.through else { return }
    for entry in entries where entry.position <= end { inherited.append(entry) }
    unread = last.flatMap { $0 < end ? ($0, end) : nil }
  }

  /// Drops the entries that wait, without a verdict. A later watermark would pass withdrawn messages as if it covered them.
  mutating func forgetUnsettled(through head: Position) { (held, inherited, unread, settled) = ([], [], nil, head) }

  /// Frees the memory of a burst.
  mutating func compact() {
    if held.isEmpty { held = [] }
    if atRisk.isEmpty { atRisk = [] }
    if inherited.isEmpty { inherited = [] }
    if records.isEmpty { records = [] }
  }

  // MARK: Verdicts

  /// The verdict on the oldest held entry; nil if it must wait. After each event, call it until it returns nil.
  mutating func next() -> Verdict? {
    guard !isSuspended else { return nil }
    guard let quorum = rule else { return held.popFirst().map { $0.round == 0 ? .release : .unvouched } }
    settle(quorum)
    // How long ago another broker stored an entry is not known for certain, so the maximum lag does not apply to it.
    guard !isInheriting, let entry = held.first, let verdict = judge(entry, quorum) else { return nil }
    held.removeFirst()
    let result: Verdict = conclude(entry, verdict)
    return result == .fail && entry.round != 0 ? .unvouched : result
  }

  /// Like ``next()``, for records.
  mutating func nextRecord() -> (ticket: Int64, isVouched: Bool)? {
    guard let record = records.first else { return nil }
    let fate: RegionCopies.Fate = rule.map { self.fate(of: record, $0) } ?? .lost
    guard fate == .lost || fate == .safe && !isSuspended else { return nil }
    records.removeFirst()
    return (record.sequence, fate == .safe)
  }

  /// The verdicts on all held entries when the quorum is removed. Transactional entries and their duplicates fail.
  ///
  /// - Parameter hasTransactions: whether the part of the log that is still unread may have transactional entries.
  mutating func dissolve(hasTransactions: Bool) -> [Verdict] {
    var failed: Set<Sender> = Set(inherited.lazy.filter { $0.round != 0 }.map(\.sender))
    let doubtsAll: Bool = hasTransactions && unread != nil
    return exchange(&held, with: []).map { entry in
      if entry.round != 0 { failed.insert(entry.sender) }
      let isDoubtful: Bool = entry.kind == .duplicate && (doubtsAll || failed.contains(entry.sender))
      return entry.round != 0 || isDoubtful ? .unvouched : .release
    }
  }

  private func fate(of entry: borrowing Entry, _ quorum: ReplicationQuorum) -> RegionCopies.Fate {
    guard entry.round == 0 || entry.round == currentRound else { return .lost }
    return copies.fate(
      of: entry.position, audience: entry.audience, regions: quorum.regions, needsVouch: entry.round != 0)
  }

  private mutating func settle(_ quorum: ReplicationQuorum) {
    while let entry = inherited.first ?? atRisk.first {
      let fate: RegionCopies.Fate = fate(of: entry, quorum)
      guard fate != .waiting else { return }
      settled = entry.position
      if inherited.popFirst() == nil {
        atRisk.removeFirst()
      } else if unrecorded != nil {
        unrecorded = nil
      } else {
        _ = conclude(entry, fate == .safe ? .release : .fail)
      }
    }
  }

  private mutating func judge(_ entry: Entry, _ quorum: ReplicationQuorum) -> Verdict? {
    if entry.kind == .answer { return .release }
    if entry.kind == .duplicate {
      return failures[entry.sender.bucket].map { entry.sequence <= $0 } == true ? .fail : .release
    }
    let fate: RegionCopies.Fate = fate(of: entry, quorum)
    if fate != .waiting, atRisk.isEmpty {
      settled = entry.position
      return fate == .safe ? .release : .fail
    }
    let maxLag = TimeAmount.milliseconds(quorum.maxLagMs)
    guard entry.since - (atRisk.first ?? entry).since < maxLag, atRisk.count < Self.maximumAtRisk else { return nil }
    if fate == .waiting {
      // Neighbors share a record with the earlier time, so memory does not grow with the publish rate.
      if let last = atRisk.last, last.audience == entry.audience,
        (entry.since - last.since).nanoseconds < maxLag.nanoseconds / 100
      {
        atRisk[atRisk.count - 1].position = entry.position
      } else {
        atRisk.append(entry)
      }
    }
    return fate == .lost ? .fail : .release
  }

  /// Remembers a failure for resends, and for later chunks: clients report the result of the last chunk only.
  private mutating func conclude(_ entry: Entry, _ verdict: Verdict) -> Verdict {
    var verdict = verdict
    if entry.kind == .chunk || entry.kind == .lastChunk {
      if brokenMessages[entry.sender] == entry.sequence { verdict = .fail }
      brokenMessages[entry.sender] = verdict == .fail && entry.kind == .chunk ? entry.sequence : nil
    }
    if verdict == .fail { failures[entry.sender.bucket] = max(failures[entry.sender.bucket] ?? .min, entry.sequence) }
    return verdict
  }
}

extension ReceiptGate.Entry {
  /// A stored entry.
  init(
    at position: Position, of sender: ReceiptGate.Sender, _ ids: ProducerDeduplication.Sequence, audience: [String]?,
    round: UInt32 = 0
  ) {
    let kind: Kind = ids.chunk.map { Int($0.index) + 1 >= Int($0.count) ? .lastChunk : .chunk } ?? .message
    self.init(kind: kind, round: round, position: position, sender: sender, sequence: ids.last, audience: audience)
  }
}
