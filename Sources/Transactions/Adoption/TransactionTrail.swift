import Bytes
import LogModel
import PulsarWire

/// What the ledgers of all topics hold of one transaction, including the orphaned ledgers. A value without I/O.
package struct TransactionTrail: Sendable {
  package enum Place: Sendable { case listed, adopted, orphaned }

  package struct Entry: Sendable {
    /// Nil for messages.
    let record: TransactionRecord?
    let isLocal: Bool
    let storedAtMs: Int64
    /// Nil unless the transaction is atomic.
    let epoch: Int?

    package init(_ record: TransactionRecord?, isLocal: Bool, storedAtMs: Int64, epoch: Int?) {
      (self.record, self.isLocal, self.storedAtMs, self.epoch) = (record, isLocal, storedAtMs, epoch)
    }
  }

  private struct Part: Sendable {
    var (hasCommit, hasAbort): (Bool, Bool) = (false, false)
    var (isListed, isOrphaned): (Bool, Bool) = (false, false)
    var hasBegin: Bool = false
    /// Where its markers say that it begins.
    var first: Position?
  }

  /// The default limit of a transaction's timeout.
  private static let longestMs: Int64 = 86_400_000

  /// By the names of their logs.
  private var parts: [Name: Part] = [:]
  private var commit: (atMs: Int64, epoch: Int?)?
  private var abortedAtMs: Int64?
  private var isImmediate: Bool = false
  private var hasLostMessages: Bool = false
  private var hasLostCommit: Bool = false
  private var hasLostAbort: Bool = false
  private var hasLocalMessages: Bool = false
  private var openedAtMs: Int64?
  private var lastStoredAtMs: Int64 = 0
  /// The log whose orphaned ledgers go to another topic, so that it never gets their markers.
  private let donor: Name?

  package init(donor: Name? = nil) { self.donor = donor }

  /// Whether the donor keeps some entries, and gives the others away.
  private var isSplit: Bool { donor.flatMap { parts[$0] }.map { $0.isListed && $0.isOrphaned } ?? false }

  package mutating func add(_ entry: Entry, of log: Name, in place: Place) {
    var part: Part = parts[log] ?? Part()
    if place == .orphaned { part.isOrphaned = true } else { part.isListed = true }
    lastStoredAtMs = max(lastStoredAtMs, entry.storedAtMs)
    if case .marker(let marker)? = entry.record, entry.isLocal { part.first = min(part.first ?? .latest, marker.first) }
    switch entry.record {
    case .begin(let begin)?, .resume(let begin)?: (openedAtMs, part.hasBegin) = (begin.openedAtMs, true)
    case .marker(let marker)? where entry.isLocal && marker.outcome == .committed:
      (part.hasCommit, isImmediate) = (true, isImmediate || marker.isImmediate)
      if place != .listed { hasLostCommit = true }
      if entry.storedAtMs < commit?.atMs ?? .max { commit = (entry.storedAtMs, entry.epoch) }
    case .marker? where entry.isLocal:
      (part.hasAbort, abortedAtMs) = (true, min(abortedAtMs ?? .max, entry.storedAtMs))
      if place != .listed { hasLostAbort = true }
    case .marker?, .intent?: break
    case nil:
      (hasLostMessages, hasLocalMessages) = (hasLostMessages || place != .listed, hasLocalMessages || entry.isLocal)
    }
    parts[log] = part
  }

  /// No topic has an earlier entry of it.
  package var startMs: Int64 { (openedAtMs ?? lastStoredAtMs &- Self.longestMs) &- TransactionLimits.clockSkewMs }

  /// Whether a ledger that cannot be read may have its commit. An abort after the restore does not rule that out.
  package var mayBeCommitted: Bool {
    hasLocalMessages && commit == nil && !hasLostAbort && (abortedAtMs == nil || hasLostMessages)
  }

  /// Nil if each topic reaches the same outcome by itself.
  /// - Parameter nowMs: when the reading began. The markers of a later commit may still be on their way.
  package func verdict(on id: TransactionID, nowMs: Int64) -> AdoptionVerdict? {
    guard let commit, commit.atMs < nowMs - 1000 || hasLostMessages || hasLostCommit else { return nil }
    // A commit after the restore stands, unless it would show messages that only the lost abort knew.
    if let abortedAtMs, abortedAtMs < commit.atMs, hasLostMessages { return AdoptionVerdict(id, .aborted, atMs: nowMs) }
    // A marker that is not immediate loses to what the coordinator has said while it was missing.
    let differs: Bool = parts.values.contains {
      !$0.hasCommit || $0.hasAbort || !isImmediate && $0.isListed && $0.isOrphaned
    }
    guard differs || isSplit else { return nil }
    var verdict: AdoptionVerdict = AdoptionVerdict(id, .committed, atMs: nowMs)
    if !isImmediate { verdict.epoch = commit.epoch }
    return verdict
  }

  /// The logs that have their whole part already, and may have ended it in another way.
  package func logs(toCorrectTo outcome: TransactionOutcome) -> [Name] {
    parts.filter { log, part in
      guard !part.isOrphaned else { return log == donor && isSplit }
      return !(outcome == .committed && isImmediate && part.hasCommit && !part.hasAbort)
    }.map(\.key)
  }

  /// Where a committed part begins, if no ledger has that entry, and the log may have deleted it as aborted.
  package func missingStart(in log: Name) -> Position? {
    guard commit != nil, let part: Part = parts[log], !part.hasBegin, part.hasAbort || part.isOrphaned else {
      return nil
    }
    return part.first
  }

  /// The logs in which a standby can hide the commit, because one of them lacks its marker or also has an abort.
  package var logsAtRiskInStandbys: [Name] {
    commit?.epoch != nil && (isSplit || parts.values.contains { !$0.hasCommit || $0.hasAbort }) ? Array(parts.keys) : []
  }

  /// Whether the donor would keep committed entries that standbys have too, and lose the rest.
  package var splitsReplicatedCommit: Bool { isSplit && commit?.epoch != nil }

  /// The logs that must adopt ledgers before a commit is whole.
  package var incompleteLogs: [Name] { commit == nil ? [] : parts.filter(\.value.isOrphaned).map(\.key) }
}
