import TestSupport
import Testing

@testable import Members

@Suite(.oneCore) struct StopVerdictTests {
  /// The members are named by letters. A capital letter is down.
  private func verdict(
    _ kind: Member.Kind, _ members: String, stop: String, each: Bool = false, _ replicas: ReplicaSet...
  ) throws -> StopVerdict {
    let list = MemberList(
      asOfMs: 0,
      members: members.map {
        var member = Member(kind, $0.lowercased())
        if $0.isUppercase { member.mark(.missing, "down") }
        return member
      })
    return try StopVerdict(
      stopping: StopVerdict.targets(stop.map(String.init), in: list), oneAtATime: each, in: list, replicas: replicas)
  }

  private func ledger(_ bookies: String, doubtful: String = "", ack: Int = 2, isOpen: Bool = false) -> ReplicaSet {
    ReplicaSet(
      ledger: 7, bookies: Set(bookies.map(String.init)), doubtful: Set(doubtful.map(String.init)), ackQuorum: ack,
      isOpen: isOpen)
  }

  @Test func etcdKeepsItsQuorum() throws {
    #expect(try verdict(.etcd, "abc", stop: "abc", each: true).ok)
    #expect(try !verdict(.etcd, "abc", stop: "ab").ok)
    #expect(try verdict(.etcd, "abC", stop: "a").problems == ["without a, etcd would lose its quorum; first repair c"])
    #expect(try verdict(.etcd, "abC", stop: "c").ok && verdict(.etcd, "abcdE", stop: "a").ok)
  }

  @Test func aRegionWithoutASpareCanRestart() throws {
    for result in try [
      verdict(.etcd, "a", stop: "a"), verdict(.broker, "a", stop: "a"),
      verdict(.bookie, "ab", stop: "a", ledger("ab", isOpen: true)),
      verdict(.bookie, "ab", stop: "a", ledger("a", ack: 1)),
    ] {
      #expect(result.ok && result.notices.count == 1)
    }
    #expect(try !verdict(.broker, "aB", stop: "a").ok)
  }

  @Test func aLedgerKeepsAReplicaAndItsWriteQuorum() throws {
    #expect(try verdict(.bookie, "abcD", stop: "a", ledger("ab", isOpen: true), ledger("cd")).ok)
    #expect(try verdict(.bookie, "abC", stop: "a", ledger("abc", ack: 3)).ok)
    for set in [ledger("ac"), ledger("ab", doubtful: "b"), ledger("abc"), ledger("ab", isOpen: true), ledger("az")] {
      #expect(try !verdict(.bookie, "abC", stop: "a", set).ok)
    }
  }

  @Test func whatCannotBeCheckedIsNoYes() throws {
    var list = MemberList(
      asOfMs: 0, members: [Member(.broker, "b.us:1"), Member(.broker, "b.us:2"), Member(.etcd, "e")])
    for name in ["b", "typo"] { #expect(throws: MemberError.self) { try StopVerdict.targets([name], in: list) } }
    list.metadataProblem = "no quorum"
    #expect(throws: MemberError.self) { try StopVerdict.targets(["bookie"], in: list) }
    #expect(try StopVerdict.targets(["etcd"], in: list).map(\.name) == ["e"])
  }
}
