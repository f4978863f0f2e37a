/// What a long series of seeds must reach, besides every ``Fault``. `simulate.py` fails if one never happened.
enum Milestone: String, CaseIterable {
  case failedLedger = "failed ledger drills"
  case oldGrantRevoked = "grants from before sync revoked"
  case parkedBacklog = "backlogs in unloaded topics"
  case restartWithPages = "restarts with index pages"
  case epochStart = "IDs translated by epoch starts"

  case unansweredRequest = "admin requests unanswered"
  case killedCommand = "operation killed"
  case join = "operation join"
  case enable = "operation enable"
  case refill = "operation refill"
  case gapAccepted = "operation accept gaps"
  case verifiedEqual = "operation verify (equal)"
  case verifiedDifferent = "operation verify (different)"
  case verifiedDuringFaults = "operation verify (during faults)"
  case plannedFailover = "operation failover (planned)"
  case forcedFailover = "operation failover (forced)"
  case refusedFailover = "operation failover (refused)"
  case cancelledFailover = "operation failover (cancelled itself)"
}

extension Tally {
  func note(_ milestone: Milestone) { note(milestone.rawValue) }
}
