import AdminClient
import Catalog
import Election
import EventLoops
import MeshHealth

/// R19: if health says OK in a state that has lasted, the applications survive the loss of any voter. A sick mesh must say OK
/// again after the remedy. Only the product's own verdict decides whether the voter is lost before the remedy or after it.
struct PromiseCheck {
  let mesh: TopicSimulation
  let admin: StoryOperator
  let electorate: Electorate
  let votes: VoteHistory
  let shop: Shop
  let witness: Witness
  /// Throws unless a new message gets its receipt in that time.
  let expectReceipt: (TimeAmount) throws -> Void

  private var stage: Stage { mesh.stage }
  private var active: RegionLife { admin.region(votes.latest?.holder ?? admin.members[0]) }

  /// Returns the regions that are left.
  func run(_ sickness: Sickness) throws -> [RegionLife] {
    try awaitOK("before the sickness")
    let first: RegionLife = active
    let candidates: [RegionLife] = mesh.regions.filter { sickness.strikesAnyRegion || $0 !== first }
    let victim: RegionLife = sickness == .witnessDisk ? electorate.voters[2] : stage.dice.pick(candidates)
    votes.note("FAULT \(sickness) in \(victim.name)")
    votes.allowsMove = victim === first && sickness != .slowDisk
    let remedy: () throws -> Void = try sickness.begin(in: victim, active: first, mesh, admin, shop)
    try stage.wait(.seconds(sickness == .none ? 2 : 45))
    try expectReceipt(.seconds(15))
    if let complaint = try admin.complaint() {
      votes.note("REMEDY for \(complaint)")
      try remedy()
      try awaitOK("after the remedy")
      stage.tally.note("remedies")
    }
    let lost: RegionLife = stage.dice.percent(60) ? active : stage.dice.pick(electorate.voters)
    votes.note("FAULT \(lost.name) is destroyed")
    votes.allowsMove = lost === active
    _ = Outage.kill.begin(in: lost, of: mesh)
    try stage.run(atMost: .seconds(40)) {
      active === lost || votes.latest?.takeover != nil ? "R19: health said OK, but nobody replaces \(lost.name)" : nil
    }
    try expectReceipt(.seconds(15))
    votes.checkNoLoss()
    admin.noteActive(active.name)
    if sickness == .lateSubscription { try expectSubscription() }
    return mesh.regions.filter { $0 !== lost }
  }

  /// The promise is about a state that has lasted.
  private func awaitOK(_ when: String) throws {
    let end: NIODeadline = stage.now + .seconds(60)
    var passed: Int = 0
    while passed < 3 {
      try stage.wait(.seconds(2))
      let complaint: String? = try admin.complaint()
      passed = complaint == nil ? passed + 1 : 0
      if let complaint, stage.now > end { throw Violation("R19: health does not say OK \(when): \(complaint)") }
    }
  }

  private func expectSubscription() throws {
    let names: [String] = try admin.get(AdminClient.path(of: witness.topic(0)) + "/subscriptions", in: active.name)
    if !names.contains(Sickness.subscription) {
      throw Violation("R19: health said OK, but \(active.name) lacks a subscription")
    }
  }
}
