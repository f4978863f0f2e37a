/// What a long series of seeds must reach, besides every ``Fault``. `simulate.py` fails if one never happened.
enum Milestone: String, CaseIterable {
  case failedLedger = "failed ledger drills"
  case oldGrantRevoked = "grants from before sync revoked"
}

extension Tally {
  func note(_ milestone: Milestone) { note(milestone.rawValue) }
}
