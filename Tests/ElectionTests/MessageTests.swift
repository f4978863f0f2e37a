import Foundation
import TestSupport
import Testing

@testable import Election

@Suite(.oneCore) struct MessageTests {
  /// Three electors with a perfect network and disk. Returns the cost of five quiet seconds.
  private func cost(namespaces: Int) throws -> (messages: Int, bytes: Int, visits: Int, writes: Int) {
    let first = Bench(voter: "a").first
    let vote = StoredVote(promised: first.version.term, mandate: first)
    let stored = Dictionary(uniqueKeysWithValues: (0..<namespaces).map { ("n\($0)", vote) })
    var now = BootTime(milliseconds: 0)
    var electors = ["a", "b", "c"].reduce(into: [String: Elector<Int>]()) {
      $0[$1] = Elector(name: $1, run: 1, stored: stored, leadsUntil: .distantFuture, now: now)
    }
    var borrower = LeaseBorrower(run: 2)
    var cost = (messages: 0, bytes: 0, visits: 0, writes: 0)
    for tick in 0..<80 {
      let counts = tick >= 60
      let visits = electors.values.map(\.visits).reduce(0, +)
      now = now + ElectionTiming.tick
      var events: [(String, ElectionEvent<Int>)] = [("a", .tick), ("b", .tick), ("c", .tick)]
      while !events.isEmpty {
        let (name, event) = events.removeFirst()
        for action in electors[name]!.handle(event, at: now) {
          if case .store = action { cost.writes += 1 }
          guard case .send(let message, let peer) = action else { continue }
          events.append((peer, .received(message, from: name)))
          if counts {
            (cost.messages, cost.bytes) = (cost.messages + 1, try cost.bytes + JSONEncoder().encode(message).count)
          }
        }
      }
      let loan = electors["a"]!.leases.lend(borrower.request(at: now), at: now)
      borrower.receive(loan)
      guard counts else { continue }
      cost.bytes += try JSONEncoder().encode(loan).count
      cost.visits += electors.values.map(\.visits).reduce(0, +) - visits
    }
    #expect(stored.keys.allSatisfy { borrower.table.permit(for: $0, at: now) != nil })
    return cost
  }

  @Test func aThousandNamespacesCostAsMuchAsOne() throws {
    let (one, thousand) = (try cost(namespaces: 1), try cost(namespaces: 1000))
    #expect(one.messages == 60 && thousand.messages == 60)
    #expect(thousand.bytes <= one.bytes * 102 / 100)
    #expect(thousand.visits == 0 && thousand.writes == 0)
  }

  private var samples: [Message] {
    var mandate = Bench(voter: "a").first.won(by: "b", in: 7, for: .silence)
    let (ticket, vote) = (ElectionTicket(run: 2), StoredVote(promised: 8, mandate: mandate))
    let claim = Message.Claim(namespace: "n", mandate: mandate)
    mandate.successor = .init(region: "a", cause: .planned)
    let bodies: [Message.Body] = [
      .ask(.init(ticket: ticket, term: 10, cause: .silence, mandate: mandate)), .vote(ticket), .news(vote),
      .enrol(run: 3), .enrolment(run: 1, vote),
    ]
    return [
      .renewal(.init(ticket: ticket, generation: 1, wantsPromise: true, isSick: false, claims: [claim])),
      .grant(.init(ticket: ticket, session: ticket, accepted: ["n": mandate.version])),
    ] + bodies.map { .notes([.init(namespace: "n", body: $0)]) }
  }

  @Test func messagesSurviveCoding() throws {
    #expect(try JSONDecoder().decode([Message].self, from: JSONEncoder().encode(samples)) == samples)
    #expect(samples.allSatisfy { $0.isWellFormed })
    #expect(samples.map(\.mandates.count) == [1, 0, 1, 0, 1, 0, 1])
  }

  @Test func noNumberFromAPeerIsStoredOutOfRange() throws {
    for sample in samples {
      let text = String(decoding: try JSONEncoder().encode(sample), as: UTF8.self)
      for range in text.ranges(of: /\d+/) {
        for number in [Int64.min, -1, ElectionLimits.number, .max] {
          let changed = Data(text.replacingCharacters(in: range, with: "\(number)").utf8)
          guard let message = try? JSONDecoder().decode(Message.self, from: changed) else { continue }
          let bench = Bench(voter: "a")
          bench.handle(.received(message, from: "b"), at: 20_000)
          bench.handle(.tick, at: 40_000)
          #expect(bench.elector.status(of: "n")?.vote.isWellFormed == true, "\(message)")
        }
      }
    }
  }

  @Test func onlyTheVotersOfANamespaceAreHeard() {
    let bench = Bench(voter: "c")
    var other = Mandate(holder: "b", policy: ElectionPolicy(regions: ["x", "b"], witness: "c"), home: 1, after: 50)
    #expect(bench.renew(from: "b", claiming: other, at: 0)?.accepted == [:])
    other = bench.first.won(by: "b", in: 7, for: .silence)
    bench.note(.news(StoredVote(promised: 7, mandate: other)), from: "x", at: 0)
    #expect(bench.renew(from: "a", claiming: other, at: 0)?.accepted == [:])
    #expect(bench.elector.status(of: "n")?.vote.mandate == bench.first)
  }
}
