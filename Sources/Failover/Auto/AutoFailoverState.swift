import Catalog
import Election

/// What one voter knows about the automatic failover of a namespace.
package struct AutoFailoverState: Codable, Hashable, Sendable {
  /// An entry of the voter's audit log.
  package struct Decision: Codable, Hashable, Sendable {
    package var atMs: Int64
    /// The name of the case of ``ElectionDecision``, such as `promoted`, `withheld` or `observed`.
    package var kind: String
    /// What was decided, and why.
    package var text: String
    /// Nil unless the decision is about a move.
    package var cause: ElectionCause?

    /// - Parameters:
    ///   - isHeld: whether the other regions hold back this voter's late messages.
    ///   - origin: who started the planned failover, and why. The voters only know that it is planned.
    package init(_ decision: ElectionDecision, atMs: Int64, isHeld: Bool = false, origin: String? = nil) {
      (self.atMs, kind, text, cause) = (atMs, decision.kind, decision.description, decision.cause)
      let general: String = ElectionCause.planned.explanation
      if let origin, text.hasSuffix(general) { text = String(text.dropLast(general.count)) + origin }
      if isHeld, case .elected = decision { text += "; this ends the hold on its messages" }
    }
  }

  /// The active region has been elected, and has not finished its failover.
  package struct Takeover: Codable, Hashable, Sendable {
    package var from: String
    package var cause: ElectionCause
    /// When this voter first saw it.
    package var sinceMs: Int64?
    /// What keeps it from finishing. Only the elected region knows.
    package var problem: String?
  }

  package var namespace: String
  /// The region or witness that answers.
  package var voter: String
  package var policy: ElectionPolicy
  /// Whether serving takes a lease. It stays true until a majority knows that the mode is no longer enforcing.
  package var needsLease: Bool
  /// The winner of `term`.
  package var activeRegion: String
  package var term: Term
  /// Counts the active region's changes within the term.
  package var revision: Int64
  /// The voter supports no earlier term.
  package var promisedTerm: Term
  /// The standbys that can be elected.
  package var eligibleStandbys: [String]
  /// The failover record that the voters keep.
  package var home: NamespaceHome
  package var takeover: Takeover?
  /// The region that the active one is handing over to.
  package var successor: String?
  /// The other voters that do not answer this one.
  package var silentVoters: [String] = []
  /// The voters that cannot store or are closed to clients, including this one; nil for none.
  package var sickVoters: [String]?
  /// Nil without a public address.
  package var publicAddress: AddressStatus?
  /// Nil unless this is the active region, and it has checked its standbys.
  package var readiness: [StandbyFinding]?
  /// True while the broker of the voter's elector is stopping.
  package var isLeaving: Bool?
  /// 0 unless this voter is the active region and has a lease.
  package var leaseLeftMs: Int64 = 0
  /// How long damping still prevents an automatic move.
  package var dampedForMs: Int64 = 0
  /// Set if the voter was restored or rebuilt without its vote. It neither votes nor gets a lease, and the other fields
  /// are what it has last heard. `forget` deletes such a vote in any mode.
  package var isVoteLost: Bool?
  /// The latest decisions, oldest first.
  package var decisions: [Decision] = []

  package init(namespace: String, voter: String, vote: NamespaceVote) {
    let mandate: NamespaceMandate = vote.mandate
    (self.namespace, self.voter, policy, needsLease) = (namespace, voter, mandate.policy, mandate.needsLease)
    (activeRegion, term, revision) = (mandate.holder, mandate.version.term, mandate.version.revision)
    (promisedTerm, eligibleStandbys, home) = (vote.promised, mandate.eligibleStandbys, mandate.home)
    takeover = mandate.takeover.map { Takeover(from: $0.from, cause: $0.cause) }
    successor = mandate.successor?.region
    if vote.isLost { (isVoteLost, promisedTerm) = (true, term) }
  }

  /// Whether only the vote remains to be deleted.
  package var isDisabled: Bool { policy.mode == .off && !needsLease }
}
