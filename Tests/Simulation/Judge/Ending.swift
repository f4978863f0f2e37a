import Catalog
import EventLoops
import MeshHealth

/// How every ``Mix`` ends (R19): the operator follows health until it says OK, one region is lost, and the applications
/// read everything.
struct Ending {
  /// Health promises something only about a state that has lasted this long.
  private static let lasting: TimeAmount = .seconds(60)
  private static let rounds: Int = 8

  let sites: Deployment
  let judge: Judge
  let workload: Workload
  let commands: Commands
  let remedies: Remedies

  private var stage: Stage { sites.stage }

  /// Whether the loss leaves too few regions for the quorum.
  private var lacksQuorum: Bool {
    let mix: Mix = sites.mix
    return mix.has(.quorum) && sites.members.count < 3 && !(mix.has(.continueAlone) && sites.hasElections)
  }

  func run() async throws {
    guard try await reachOK() else { return }
    if let waiting = workload.unfinished { return judge.report(.service, "health says OK, but \(waiting)") }
    judge.isPromised = true
    do {
      try await sites.disturb(loseRegion)
      try await FinalReading(judge: judge, workload: workload, sites: sites, lacksQuorum: lacksQuorum).run()
      stage.tally.note("final readings")
      try await checkPublishing()
    } catch {
      judge.report(.service, "health said OK, but after the loss of a region: \(error)")
    }
  }

  private func reachOK() async throws -> Bool {
    var problems: [Finding] = []
    for _ in 0..<Self.rounds {
      await remedies.finishCommands()
      try await pause(for: TimeAmount.seconds(15))
      problems = try await commands.problems()
      if problems.isEmpty {
        try await pause(for: Self.lasting - .seconds(15))
        problems = try await commands.problems()
      }
      stage.note("HEALTH \(problems.isEmpty ? "OK" : "\(problems.map(\.lines))")")
      if problems.isEmpty { return true }
      if problems.contains(where: { $0.remedy.contains("Readers may have skipped") }) {
        judge.hasWarnedOfReaders = true
      }
      if let alarm = problems.first(where: {
        [.gap, .loss, .discards].contains($0.code) || $0.code == .doubt && !$0.remedy.hasPrefix("Wait")
      }), judge.damage.isEmpty {
        judge.report(.falseAlarm, "\(alarm.lines)")
      }
      await sites.disturb { await remedies.apply(to: problems) }
    }
    judge.report(.remedy, problems.map { "\($0.code) \($0.lines.joined(separator: " "))" }.joined(separator: "; "))
    return false
  }

  private func loseRegion() async throws {
    let (victim, heir): (RegionLife, RegionLife) = (
      sites.region(sites.mix.has(.standbyLost) ? .standby : .active), sites.standbys[0]
    )
    if sites.mix.has(.backlogLost) { try await leaveBacklog(in: victim) }
    stage.note("FAULT \(victim.name) is lost")
    _ = Outage.kill.begin(in: victim, of: sites.mesh)
    workload.avoid(victim.name)
    guard sites.home.region == victim.name else { return }
    guard sites.hasElections else {
      return try await commands.repeating { try await commands.failOver(to: heir.name, isForced: true) }
    }
    guard try await sites.wait(.seconds(60), until: { sites.active !== victim }) else {
      throw Violation("no region is elected")
    }
  }

  /// The loss may be as large as `lag` says, and no larger.
  private func leaveBacklog(in victim: RegionLife) async throws {
    _ = Outage.mute.begin(in: victim, of: sites.mesh)
    let last: [Promise] = workload.publish(to: Mix.topics[0])
    try await sites.wait(.seconds(2)) { workload.unfinished == nil }
    let acknowledged: [Promise] = last.filter(\.hasReceipt)
    let reported: Int = try await commands.backlog(of: victim.name) ?? .max
    for message in acknowledged.suffix(reported) + last.filter({ one in !acknowledged.contains { $0 === one } }) {
      message.lossExcuse = .reportedLag
    }
  }

  private func checkPublishing() async throws {
    // These hold producers until the region returns.
    guard !lacksQuorum, !sites.mix.has(.backlogLimit) else { return }
    workload.publish(to: Mix.topics[0])
    try await sites.wait(.seconds(60)) { workload.unfinished == nil }
    if let waiting = workload.unfinished { throw Violation(waiting) }
  }
}
