/// An entry for the audit log.
package enum ElectionDecision: Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Refusal: String, Codable, Sendable {
    case notEnabled = "automatic failover is not enabled"
    case stillEnabled = "automatic failover is still enabled"
    case invalid = "the voters or the record are not valid"
    case oldTerm = "this voter has promised a later term"
    case notLeader = "this broker does not lead its region"
    case notHolder = "this region is not the active one"
    case takingOver = "this region has not finished its failover"
    case notStandby = "this voter is not a standby"
    case notEligible = "the standby may lack acknowledged messages"
    case noStandby = "no healthy standby is eligible"
    case sick = "this region cannot write to its storage, or is closed to clients"
    case damped = "the namespace has moved too recently"
    case noMajority = "no other voter agreed in time"
    case voteLost = "this voter has lost its vote: disable automatic failover, and enable it again"
  }

  package enum Absence: String, Codable, Sendable {
    case silent = "it does not answer"
    case stalled = "it does not confirm messages"
    case incomplete = "it lacks messages, or has lost its vote"
  }

  case enabled(holder: String)
  case configured(ElectionPolicy)
  /// A majority knows that the mode is no longer enforcing.
  case leaseLifted
  case forgotten
  case enrolled(term: Term)
  /// The voter has no vote, but has learned that it should have one.
  case voteLost(holder: String)
  case ordered(ElectionCause)
  case voted(for: String, term: Term, ElectionCause)
  case elected(term: Term, ElectionCause)
  case promoted(from: String, ElectionCause)
  case steppedDown(term: Term)
  case handingOver(to: String, ElectionCause)
  case failingBack(to: String)
  case failbackFailed(to: String, reason: String)
  case moving(to: String, MoveReason)
  case moveFailed(to: String, reason: String)
  /// The region still had a lease when it heard that another one was elected.
  case overlapped(with: String)
  case excluded(standby: String, Absence)
  case restored(standby: String)
  case overruled(term: Term)
  case refused(Refusal)
  /// An automatic move was due, and is not made.
  case withheld(ElectionCause, Refusal)
  indirect case observed(ElectionDecision)

  /// The name of the case.
  package var kind: String {
    switch self {
    case .enabled: "enabled"
    case .configured: "configured"
    case .leaseLifted: "leaseLifted"
    case .forgotten: "forgotten"
    case .enrolled: "enrolled"
    case .voteLost: "voteLost"
    case .ordered: "ordered"
    case .voted: "voted"
    case .elected: "elected"
    case .promoted: "promoted"
    case .steppedDown: "steppedDown"
    case .handingOver: "handingOver"
    case .failingBack: "failingBack"
    case .failbackFailed: "failbackFailed"
    case .moving: "moving"
    case .moveFailed: "moveFailed"
    case .overlapped: "overlapped"
    case .excluded: "excluded"
    case .restored: "restored"
    case .overruled: "overruled"
    case .refused: "refused"
    case .withheld: "withheld"
    case .observed: "observed"
    }
  }

  /// Why the namespace moves, or would have moved.
  package var cause: ElectionCause? {
    switch self {
    case .ordered(let cause), .voted(_, _, let cause), .elected(_, let cause), .promoted(_, let cause),
      .handingOver(_, let cause), .withheld(let cause, _):
      cause
    case .observed(let decision): decision.cause
    default: nil
    }
  }

  package var description: String {
    switch self {
    case .enabled(let holder): "enabled with \(holder) active: an operator ordered it"
    case .configured(let policy):
      "set to \(policy.mode.rawValue), continuing alone \(policy.continuesAlone ? "on" : "off"), "
        + "failback \(policy.failsBack ? "on" : "off"): an operator ordered it"
    case .leaseLifted: "serves without a lease: a majority knows that failover is no longer automatic"
    case .forgotten: "deleted its vote: an operator disabled automatic failover"
    case .enrolled(let term): "enrolled in term \(term): it had no vote, and both other voters sent theirs"
    case .voteLost(let holder): "stays out of the elections: it has no vote, and \(holder) counts it as a voter"
    case .ordered(let cause): "stands for election: \(cause.explanation)"
    case .voted(let region, let term, let cause): "voted for \(region) in term \(term): \(cause.explanation)"
    case .elected(let term, let cause): "won term \(term): \(cause.explanation)"
    case .promoted(let region, let cause): "took over from \(region): \(cause.explanation)"
    case .steppedDown(let term): "stopped serving: the election has moved on to term \(term)"
    case .handingOver(let region, let cause): "hands over to \(region): \(cause.explanation)"
    case .failingBack(let region): "fails back to \(region): it has been healthy for ten minutes"
    case .failbackFailed(let region, let reason): "could not fail back to \(region): \(reason)"
    case .moving(let region, let reason): "moves the clients to \(region): \(reason.explanation)"
    case .moveFailed(let region, let reason): "could not move the clients to \(region): \(reason)"
    case .overlapped(let region):
      "had a lease after \(region) was elected, so both may have served: a voter was restored from a copy, or a clock stopped"
    case .excluded(let standby, .incomplete): "made \(standby) ineligible: \(Absence.incomplete.rawValue)"
    case .excluded(let standby, let absence): "continues without \(standby): \(absence.rawValue)"
    case .restored(let standby): "made \(standby) eligible: it has every acknowledged message that was not skipped"
    case .overruled(let term): "turned elections off in term \(term): an operator forced a failover without a majority"
    case .refused(let refusal): "refused a command: \(refusal.rawValue)"
    case .withheld(let cause, let refusal): "does not fail over although \(cause.explanation): \(refusal.rawValue)"
    case .observed(let decision): "only observed: \(decision)"
    }
  }
}
