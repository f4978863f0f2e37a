/// Tells apart the requests or sessions of one elector, across its restarts.
package struct ElectionTicket: Codable, Hashable, Sendable {
  var run: UInt64
  var number: Int64 = 0
}

/// What voters send to each other. A message may be lost, repeated or delayed, and none contains a time.
package enum ElectionMessage<Home: ElectedHome>: Codable, Equatable, Sendable {
  case renewal(Renewal)
  case grant(Grant)
  case notes([Note])

  /// Extends the promises for all namespaces of a session, without naming them.
  package struct Renewal: Codable, Equatable, Sendable {
    var ticket: ElectionTicket
    /// Rises when the sender gives up a namespace. That ends the session.
    var generation: Int64
    /// False if the sender only wants to know whether it gets an answer.
    var wantsPromise: Bool
    var isSick: Bool
    /// The mandates that the receiver has not accepted in this session.
    var claims: [Claim]
    /// True if the sender is about to stop, so that receipts need not wait for it.
    var isLeaving: Bool?
  }

  struct Claim: Codable, Equatable, Sendable {
    var namespace: String
    var mandate: Mandate<Home>
  }

  package struct Grant: Codable, Equatable, Sendable {
    var ticket: ElectionTicket
    /// The promise covers every namespace that was accepted in this session. Nil if nothing is promised.
    var session: ElectionTicket?
    var accepted: [String: MandateVersion]
  }

  package struct Note: Codable, Equatable, Sendable {
    var namespace: String
    var body: Body
  }

  struct Ask: Codable, Equatable, Sendable {
    var ticket: ElectionTicket
    var term: Term
    var cause: ElectionCause
    var mandate: Mandate<Home>

    /// An observer finds out whether it would win, and nobody stores a term.
    var isTrial: Bool { cause.isAutomatic && mandate.policy.mode == .observing }
  }

  enum Body: Codable, Equatable, Sendable {
    case ask(Ask)
    case vote(ElectionTicket)
    /// The answer to an outdated claim or request, and the call to a successor.
    case news(StoredVote<Home>)
    case enrol(run: UInt64)
    case enrolment(run: UInt64, StoredVote<Home>)

    var mandate: Mandate<Home>? {
      switch self {
      case .ask(let ask): ask.mandate
      case .news(let vote), .enrolment(_, let vote): vote.mandate
      case .vote, .enrol: nil
      }
    }
  }

  /// How many namespaces it names.
  package var itemCount: Int {
    switch self {
    case .renewal(let renewal): renewal.claims.count
    case .grant(let grant): grant.accepted.count
    case .notes(let notes): notes.count
    }
  }

  /// The message without the claims and notes that the receiver rejects, so that they cost no other namespace its lease.
  package func keeping(_ isKept: (_ namespace: String, Mandate<Home>?) -> Bool) -> ElectionMessage {
    switch self {
    case .renewal(var renewal):
      renewal.claims = renewal.claims.filter { isKept($0.namespace, $0.mandate) }
      return .renewal(renewal)
    case .grant: return self
    case .notes(let notes): return .notes(notes.filter { isKept($0.namespace, $0.body.mandate) })
    }
  }

  /// For the receiver to check what this module cannot: the names of namespaces and regions, and the homes.
  package var mandates: [(namespace: String, mandate: Mandate<Home>)] {
    switch self {
    case .renewal(let renewal): renewal.claims.map { ($0.namespace, $0.mandate) }
    case .grant: []
    case .notes(let notes): notes.compactMap { note in note.body.mandate.map { (note.namespace, $0) } }
    }
  }
}
