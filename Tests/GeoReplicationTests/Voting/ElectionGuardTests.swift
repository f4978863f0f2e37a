import Foundation
import LinkWire
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Election

/// The values between a link and an elector.
@Suite(.oneCore) struct ElectionGuardTests {
  private func renewal(_ claims: [(String, NamespaceMandate)], run: UInt64 = 1) -> VoterMessage {
    .renewal(
      .init(
        ticket: ElectionTicket(run: run), generation: 0, wantsPromise: true, isSick: false,
        claims: claims.map { .init(namespace: $0, mandate: $1) }))
  }

  private func decode(_ bytes: some Sequence<UInt8>) throws -> VoterMessage {
    var link = LinkElection()
    link.body = Data(bytes)
    return try ElectionCoding.decode(link, nowMs: 0)
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func messagesSurviveTheLinkAndDamagedOnesAreRefusedOrValid(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let term = Term.random(in: 0..<1 << 52, using: &random)
    let mandate = NamespaceMandate.first(holder: Bool.random(using: &random) ? "us" : "eu", after: term)
    let vote = NamespaceVote(promised: term + 9, mandate: mandate)
    let ticket = ElectionTicket(run: random.next(), number: term)
    let bodies: [VoterMessage.Body] = [
      .ask(.init(ticket: ticket, term: term + 9, cause: .silence, mandate: mandate)), .vote(ticket), .news(vote),
      .enrol(run: ticket.run), .enrolment(run: ticket.run, vote),
    ]
    let messages: [VoterMessage] = [
      renewal([("a/b", mandate)], run: ticket.run),
      .grant(.init(ticket: ticket, session: seed % 2 == 0 ? nil : ticket, accepted: ["a/b": mandate.version])),
      .notes(bodies.map { .init(namespace: "a/b", body: $0) }),
    ]
    #expect(try VoteCoding.decode(VoteCoding.encode(vote), of: "ap") == vote)
    for message in messages {
      let bytes = Array(try ElectionCoding.encode(message).body)
      #expect(try decode(bytes) == message)
      for _ in 0..<20 {
        var damaged = bytes
        damaged[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 45...58, using: &random)
        guard let taken = try? decode(damaged) else { continue }
        #expect(taken.isWellFormed && taken.mandates.allSatisfy { ElectionCoding.isValid($0.mandate, nowMs: 0) })
      }
    }
  }

  @Test func aBadClaimDoesNotSpoilTheOthers() throws {
    var (homeless, far, foreign) = (NamespaceMandate.first(), NamespaceMandate.first(), NamespaceMandate.first())
    (homeless.home.address, far.home.epoch, foreign.holder) = (nil, Int(Int32.max) - 2000, "sa")
    let bad: [(String, NamespaceMandate)] = [
      ("a", .first()), ("a/..", .first()), ("a/c", homeless), ("a/d", far), ("a/e", foreign),
      ("a/f", .first(regions: ["us", "e/u"])),
    ]
    #expect(try decode(ElectionCoding.encode(renewal(bad + [("a/b", .first())])).body) == renewal([("a/b", .first())]))
    let many = renewal((0...ElectionLimits.itemsPerMessage).map { ("a/\($0)", .first()) })
    #expect(throws: PolicyError.self) { try decode(ElectionCoding.encode(many).body) }
    let padded = try ElectionCoding.encode(renewal([])).body + Data(repeating: 32, count: ElectionCoding.maximumBytes)
    #expect(throws: PolicyError.self) { try decode(padded) }
  }

  @Test func onlyAWitnessEnrolsAndOnlyForJoinedRegionsWithinALimit() {
    var (witness, region) = (
      ElectionAdmission(local: "ap", isWitness: true), ElectionAdmission(local: "ap", isWitness: false)
    )
    let mandate = NamespaceMandate.first()
    let refused = [
      region.admits(mandate, of: "a/b", from: "us", .init()) { _ in true },
      witness.admits(mandate, of: "a/b", from: "sa", .init()) { _ in true },
      witness.admits(mandate, of: "a/b", from: "us", .init()) { $0 == "us" },
    ]
    #expect(refused == [false, false, false])
    func offer(_ number: Int, from sender: String = "us") -> Bool {
      witness.admits(mandate, of: "a/\(number)", from: sender, .init()) { _ in true }
    }
    #expect((0...ElectionAdmission.mostOffers).count { offer($0) } == ElectionAdmission.mostOffers)
    #expect(offer(0) && offer(-1, from: "eu") && !offer(-1))
    witness.enrolled(in: "a/0")
    #expect(offer(-1))
  }

  @Test func onlyACurrentClaimOfARegionOfTheNamespaceStopsARegionWithoutAVote() {
    let admission = ElectionAdmission(local: "eu", isWitness: false)
    func stops(
      _ mandate: NamespaceMandate = .first(), from sender: String = "us", isClaim: Bool = true,
      _ change: (inout ElectionAdmission.Facts) -> Void = { _ in }
    ) -> Bool {
      var facts = ElectionAdmission.Facts(regions: ["eu", "us"])
      change(&facts)
      return admission.lostVote(after: mandate, from: sender, isClaim: isClaim, facts) != nil
    }
    #expect(stops())
    #expect(!stops(isClaim: false) && !stops(from: "ap") && !stops(.first(mode: .observing)))
    #expect(!stops { $0.regions = ["eu", "sa"] } && !stops { $0.denied = ["us"] } && !stops { $0.home.epoch = 2 })
    #expect(!stops(.first(after: 9)) { $0.vote = NamespaceVote(promised: 3, mandate: .first()) })
    #expect(stops(.first(after: 9), isClaim: false) { $0.vote = NamespaceVote(lost: .first()) })
    #expect(!stops { $0.vote = NamespaceVote(lost: .first(after: 9)) })
  }

  @Test func aDrainedHandoverNeedsTheDrainOfThePresentTerm() {
    func isOutdated(to: String? = "eu", termsAgo: Term? = 0, mode: ElectionPolicy.Mode = .enforcing) -> Bool {
      let mandate = NamespaceMandate.first(mode: mode, after: 9)
      var home = to.map { mandate.home.beginning(to: $0, nowMs: 1) } ?? mandate.home
      home.transition?.handoverTerm = termsAgo.map { mandate.version.term - $0 }
      let vote = NamespaceVote(promised: mandate.version.term, mandate: mandate)
      return ElectionAdmission.isOutdated(.handOver(to: "eu", isDrained: true), .init(vote: vote, home: home))
    }
    #expect(!isOutdated() && !isOutdated(to: nil, mode: .observing))
    #expect(isOutdated(to: nil) && isOutdated(to: "sa") && isOutdated(termsAgo: nil) && isOutdated(termsAgo: 3))
  }

  @Test func aSilentLinkTakesFewMessagesAndClaimsLeaveRoomForRenewals() {
    var window = ElectionWindow()
    let pages = (0..<100).count { _ in window.begin(items: 256) }
    let plain = (0..<100).count { _ in window.begin(items: 0) }
    #expect(pages == ElectionWindow.mostItems / 256 && plain == ElectionWindow.mostPlainMessages)
    window.finish(items: 256)
    let notes = (0..<100).count { _ in window.begin(items: 1) }
    #expect(notes == ElectionWindow.mostMessages - pages + 1)
  }

  @Test func aCommandIsNotAnsweredByTheElectorsOwnDecisions() {
    var pending = PendingCommands<Int>()
    pending.add(.handOver(to: "eu", isDrained: true), in: .publicDefault, 1)
    pending.add(.forget, in: .publicDefault, 2)
    let decisions: [ElectionDecision] = [
      .refused(.noMajority), .handingOver(to: "eu", .sickness), .restored(standby: "eu"),
      .handingOver(to: "eu", .planned), .refused(.stillEnabled), .forgotten,
    ]
    let answered = decisions.map { pending.take(answeredBy: $0, in: .publicDefault) }
    #expect(answered == [nil, nil, nil, 1, 2, nil])
  }
}
