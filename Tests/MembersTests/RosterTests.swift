import TestSupport
import Testing

@testable import Members

@Suite(.oneCore) struct RosterTests {
  private var roster = Roster()

  private mutating func start(_ kind: Member.Kind, _ name: String, at time: Int64 = 0) {
    let record = Roster.Record(kind: kind, name: name, version: "1", startedMs: time)
    roster.records[record.key] = record.following(roster.records[record.key])
    roster.presences[record.key] = .init(version: "1")
  }

  private func list(_ registered: Member..., at time: Int64 = 0) -> MemberList {
    roster.list(registered: registered, etcd: nil, nowMs: time)
  }

  @Test mutating func aMissingMemberKeepsItsFirstTimeUntilAPodReplacesIt() {
    start(.proxy, "old")
    roster.presences = [:]
    roster.counts[.proxy] = 1
    for time: Int64 in [5, 10] { roster.troublesSinceMs = Roster.troubles(in: list(at: time)) }
    #expect(list().members.map(\.sinceMs) == [5] && list().members[0].state == .missing)
    start(.proxy, "new")
    #expect(roster.obsolete(in: list()) == ["proxy/old"] && Roster.troubles(in: list()).isEmpty)
    roster.counts[.proxy] = 3
    #expect(Roster.troubles(in: list()).keys.sorted() == ["proxy", "proxy/old"])
  }

  @Test mutating func aCrashLoopShowsBetweenTheCrashes() {
    for time: Int64 in 0...3 {
      start(.broker, "b", at: time)
      #expect(list(Member(.broker, "b")).members[0].state == (time == 3 ? .crashing : .up))
    }
    #expect(list(Member(.broker, "b"), at: 61_000).members[0].state == .up)
  }

  @Test mutating func brokersReportABookieThatTheyCannotReach() {
    for name in ["a", "b"] { start(.broker, name) }
    #expect(list(Member(.bookie, "x")).members[0].version == Roster.unreportedVersion)
    for (name, state) in [("a", Member.State.degraded), ("b", .unreachable)] {
      roster.presences["broker/\(name)"]?.unreachable = ["bookie/x"]
      #expect(list(Member(.bookie, "x")).members[0].state == state)
    }
  }
}
