import Catalog
import Election
import Topics

/// What the vote, the permit and the failover record of one namespace mean for a broker's clients.
struct LeaseStanding: Sendable {
  /// What happens to a client's request.
  enum Verdict: Equatable, Sendable {
    /// What the failover record says.
    case asRecorded
    /// An election is likely to decide soon.
    case park(reason: String)
    /// The client should try another region at once.
    case refuse(reason: String)
  }

  /// How long clients stay after the lease has run out. They have left before another region can be elected.
  static let lapseGrace: Milliseconds = 1500
  /// How long clients wait for a permit that is a few round trips away, as after a start or a change of elector.
  static let permitWait: Milliseconds = 3000
  /// How long clients wait for an election. After that, the holder probably serves with the third voter's support.
  static let electionWait: Milliseconds = 20_000

  private let local: String
  private var vote: NamespaceVote
  private var permit: Permit?
  /// Permits of earlier terms are from before another region served.
  private var firstTerm: Term
  private var holderKnownSince: BootTime
  private var waitsUntil: BootTime = .distantPast
  /// Set while another region has turned elections off, and its failover record may be on the way. The wait is limited,
  /// because elections can also be turned off without a failover.
  private var awaitsRecordUntil: BootTime?
  /// Whether clients may be connected.
  private var hasServed: Bool = true
  /// Until when the broker may serve, if it needs a lease.
  private(set) var end: BootTime = .distantPast

  init(_ vote: NamespaceVote, in local: String, at now: BootTime) {
    (self.vote, self.local) = (vote, local)
    (firstTerm, holderKnownSince) = (vote.mandate.version.term, now)
    expectPermit(at: now)
  }

  var isHolder: Bool { vote.mandate.holder == local }
  var awaitsRecord: Bool { awaitsRecordUntil != nil }
  var needsLease: Bool { vote.mandate.needsLease || awaitsRecord }
  var terms: NamespaceLease.Terms {
    NamespaceLease.Terms(needsLease: needsLease, permit: permit, promised: vote.promised)
  }

  /// Whether the broker has no right to serve, and expects none soon.
  func isLost(at now: BootTime) -> Bool { needsLease && now >= max(end, waitsUntil) }

  func awaitsPermit(at now: BootTime) -> Bool { needsLease && isHolder && end <= now && now < waitsUntil }

  mutating func take(_ next: NamespaceVote, at now: BootTime) {
    let (old, new): (NamespaceMandate, NamespaceMandate) = (vote.mandate, next.mandate)
    vote = next
    if old.holder != new.holder { holderKnownSince = now }
    if old.holder != new.holder || new.takeover != nil || old.home.epoch != new.home.epoch {
      firstTerm = new.version.term
    }
    if new.needsLease || isHolder {
      awaitsRecordUntil = nil
    } else if old.needsLease {
      awaitsRecordUntil = now + Self.electionWait
    }
    if !old.needsLease { hasServed = true }
    if old.version.term != new.version.term || old.takeover != new.takeover || old.needsLease != new.needsLease {
      expectPermit(at: now)
    }
    if !isHolder { (permit, end, waitsUntil) = (nil, .distantPast, min(waitsUntil, now + Self.lapseGrace)) }
  }

  private mutating func expectPermit(at now: BootTime) {
    guard isHolder else { return }
    waitsUntil = now + (vote.mandate.takeover == nil ? Self.permitWait : Self.electionWait)
  }

  /// - Parameters:
  ///   - granted: the elector's permit, even if it has lapsed.
  ///   - home: the record that this broker's topics and sessions follow.
  mutating func renew(_ granted: Permit?, until grantedEnd: BootTime, home: NamespaceHome, at now: BootTime) {
    if let limit = awaitsRecordUntil, now >= limit || home.access(for: .producer, in: local) != .serve {
      awaitsRecordUntil = nil
    }
    guard isHolder else { return }
    let mandate: NamespaceMandate = vote.mandate
    var next: BootTime = .distantPast
    if let granted, granted.term > mandate.version.term {
      // The vote of that term is on its way, and may name a later epoch.
      next = end
    } else if let granted, granted.term >= firstTerm {
      (permit, next) = (granted, grantedEnd)
    }
    if mandate.takeover != nil || home.region != local || home.epoch < mandate.home.epoch { next = .distantPast }
    // A permit that remains from before the vote was lost.
    if vote.isLost { next = .distantPast }
    if now < next {
      (waitsUntil, hasServed) = (next + Self.lapseGrace, true)
    } else if now < end, mandate.takeover == nil {
      waitsUntil = now + Self.permitWait
    }
    end = next
  }

  /// Returns true once after each loss of the lease: the connected clients must leave.
  mutating func dismissesClients(at now: BootTime) -> Bool {
    guard hasServed, isLost(at: now) else { return false }
    hasServed = false
    return true
  }

  /// - Parameter silentSince: the voters that do not answer this region.
  func verdict(
    for client: ClientAccess.Client, home: NamespaceHome, silentSince: [String: BootTime], at now: BootTime
  ) -> Verdict {
    guard needsLease else { return .asRecorded }
    let mandate: NamespaceMandate = vote.mandate
    switch home.access(for: client, in: local) {
    case .wait: return .asRecorded
    case .serve:
      guard end <= now else { return .asRecorded }
      let reason: String =
        isHolder ? "region \(local) has no lease from the other voters" : "region \(mandate.holder) was elected"
      return isLost(at: now) ? .refuse(reason: reason) : .park(reason: reason)
    case .redirect(let region, _):
      if region != mandate.holder, home.epoch <= mandate.home.epoch, now < holderKnownSince + Self.electionWait {
        return .park(reason: "region \(mandate.holder) is taking over")
      }
      // A region that was elected while it was silent here is alive.
      guard let since = silentSince[region], since >= holderKnownSince, now < since + Self.electionWait else {
        return .asRecorded
      }
      return .park(reason: "the active region \(region) does not answer, and another may be elected")
    }
  }
}
