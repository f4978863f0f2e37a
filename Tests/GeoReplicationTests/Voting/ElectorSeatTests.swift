import EventLoops
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Election
@testable import Ownership

/// What lets a region survive the loss of the broker that runs its elector.
@Suite(.oneCore, .virtualTime) struct ElectorSeatTests {
  private func withStore(_ body: (any MetadataStore, NamespaceName) async throws -> Void) async throws {
    let directory = try TemporaryDirectory()
    defer { directory.remove() }
    let store = try await RocksDBStore.open(path: directory.file("metadata"))
    try await body(store, NamespaceName("public/default"))
    try await store.close()
  }

  private func session(_ name: String) -> BrokerSession {
    BrokerSession(
      id: name, broker: name, process: name,
      listeners: BrokerListeners(
        own: BrokerAddress(serviceURL: "", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")))
  }

  private func seat(in store: any MetadataStore, _ session: @escaping @Sendable () -> BrokerSession?) -> ElectorSeat {
    ElectorSeat(in: store, on: testLoops.next(), logger: Logger(label: "seat"), session: session)
  }

  @Test func theSeatMovesWhenItsHolderStopsOrLosesItsSession() async throws {
    try await withStore { store, _ throws in
      let (a, c) = (session("a"), session("c"))
      let b = NIOLockedValueBox<BrokerSession?>(session("b"))
      let (first, second, third) = (
        seat(in: store) { a }, seat(in: store) { b.withLockedValue { $0 } }, seat(in: store) { c }
      )
      #expect(try await first.otherHolder() == nil)
      let tenure = try #require(first.tenure)
      second.compete(true)
      #expect(try await second.otherHolder() == a)
      #expect(second.tenure == nil)
      await first.close()
      #expect(!tenure())
      await eventually(within: .seconds(1)) { second.tenure != nil }
      third.compete(true)
      b.withLockedValue { $0 = nil }
      await eventually(within: .seconds(1)) { third.tenure != nil }
      #expect(second.tenure == nil)
      await second.close()
      await third.close()
    }
  }

  @Test func aRegionWithoutVotesGivesTheSeatUpAgain() async throws {
    try await withStore { store, _ throws in
      let own = session("a")
      let only = seat(in: store) { own }
      #expect(try await only.otherHolder() == nil)
      #expect(try await store.get(ElectorSeat.key) != nil)
      await eventually(within: .seconds(40)) { try await store.get(ElectorSeat.key) == nil }
      #expect(only.tenure == nil)
    }
  }

  @Test func aLateWriteOfTheFormerElectorFails() async throws {
    try await withStore { store, namespace in
      let votes = StoredVotes(of: "us", in: store, logger: Logger(label: "votes"))
      let mandate = NamespaceMandate.first()
      let vote = NamespaceVote(promised: mandate.version.term, mandate: mandate)
      let former = VoteWriter(over: [:], metadata: store, votes: votes)
      try await former.write([namespace: vote])
      let entries = try await votes.load()
      try await VoteWriter(over: entries, metadata: store, votes: votes).fence(entries)
      await #expect(throws: MetadataError.self) {
        try await former.write([namespace: NamespaceVote(promised: vote.promised + 1, mandate: mandate)])
      }
      #expect(try await votes.refresh(namespace) == vote)
    }
  }

  @Test func theMailboxKeepsOnlyRecentUnconfirmedMessages() {
    var mailbox = ElectionMailbox<Int>()
    let start = BootTime.now()
    let numbers = (0..<40).map { mailbox.add($0, at: start) }
    mailbox.confirm(numbers[39])
    #expect(mailbox.take(at: start) == Array(8..<39))
    #expect(mailbox.take(at: start).isEmpty)
    _ = mailbox.add(1, at: start)
    _ = mailbox.add(2, at: start + 1000)
    #expect(mailbox.take(at: start + 3000) == [2])
  }

  @Test(arguments: 0..<3) func aReplyCarriesItsMessagesInOrder(count: Int) throws {
    let messages = (0..<count).map { index in
      VoterMessage.grant(.init(ticket: ElectionTicket(run: UInt64(index + 1)), session: nil, accepted: [:]))
    }
    #expect(try ElectionCoding.decodeReply(ElectionCoding.encodeReply(messages), nowMs: 0) == messages)
  }
}
