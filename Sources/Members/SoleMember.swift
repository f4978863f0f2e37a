import EventLoops

/// The members of a region that is one process.
package struct SoleMember: MemberAuthority {
  private static let refusal = MemberError("the region is one process, so it has no other members")

  private let member: Member

  package init(_ member: Member) { self.member = member }

  package func list() -> MemberList { MemberList(asOfMs: WallClock.nowMs(), members: [member]) }

  package func judgeStop(of names: [String], oneAtATime: Bool) throws -> StopVerdict {
    try StopVerdict(stopping: StopVerdict.targets(names, in: list()), oneAtATime: oneAtATime, in: list(), replicas: [])
  }

  package func remove(_ name: String) throws { throw Self.refusal }

  package func expect(_ counts: [Member.Kind: Int]) throws { throw Self.refusal }
}
