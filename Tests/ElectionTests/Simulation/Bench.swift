@testable import Election

/// One elector, started at time 0, whose peers are played by the test. Writes finish at once.
final class Bench {
  var elector: Elector<Int>
  var first = Mandate(holder: "a", policy: ElectionPolicy(regions: ["a", "b"], witness: "c"), home: 1)

  init(voter: String, leadsUntil: BootTime = .distantFuture) {
    first.eligible = ["a", "b"]
    elector = Elector(
      name: voter, run: 1, stored: ["n": StoredVote(promised: first.version.term, mandate: first)],
      leadsUntil: leadsUntil, now: BootTime(milliseconds: 0))
  }

  /// The messages that it sends.
  @discardableResult
  func handle(_ event: ElectionEvent<Int>, at time: Milliseconds) -> [(message: Message, to: String)] {
    elector.handle(event, at: BootTime(milliseconds: time)).flatMap { action -> [(message: Message, to: String)] in
      switch action {
      case .send(let message, let peer): [(message, peer)]
      case .store: handle(.stored, at: time)
      case .audit, .perform: []
      }
    }
  }

  func note(_ body: Message.Body, from sender: String, at time: Milliseconds) {
    handle(.received(.notes([.init(namespace: "n", body: body)]), from: sender), at: time)
  }

  func ask(from candidate: String, term: Term) -> ElectionEvent<Int> {
    let ask = Message.Ask(ticket: ElectionTicket(run: 2), term: term, cause: .silence, mandate: first)
    return .received(.notes([.init(namespace: "n", body: .ask(ask))]), from: candidate)
  }

  func votes(for candidate: String, term: Term = 7, at time: Milliseconds) -> Bool {
    let vote = Message.notes([.init(namespace: "n", body: .vote(ElectionTicket(run: 2)))])
    return handle(ask(from: candidate, term: term), at: time).contains { $0.message == vote }
  }

  @discardableResult
  func renew(
    from holder: String, generation: Int64 = 0, claiming mandate: Mandate<Int>? = nil, at time: Milliseconds
  ) -> Message.Grant? {
    let renewal = Message.Renewal(
      ticket: ElectionTicket(run: 2, number: time), generation: generation, wantsPromise: true, isSick: false,
      claims: mandate.map { [.init(namespace: "n", mandate: $0)] } ?? [])
    for case (.grant(let grant), _) in handle(.received(.renewal(renewal), from: holder), at: time) { return grant }
    return nil
  }

  /// Answers the elector's renewal as the witness, and returns its request for a vote.
  func stand(at time: Milliseconds) -> Message.Ask? {
    var sent: [(message: Message, to: String)] = []
    for case (.renewal(let renewal), "c") in handle(.tick, at: time - 1) {
      handle(.received(.grant(.init(ticket: renewal.ticket, session: nil, accepted: [:])), from: "c"), at: time - 1)
      sent = handle(.tick, at: time)
    }
    for case (.notes(let notes), _) in sent { for case .ask(let ask) in notes.map(\.body) { return ask } }
    return nil
  }
}
