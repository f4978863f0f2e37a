import Catalog
import Election
import Failover

/// What a broker has found out beside its elector. The elector's broker adds it to the state of each namespace.
package struct VoterNotes: Sendable {
  /// The result of checking the standbys of a namespace that this region holds.
  package struct Checked: Sendable {
    let term: Term
    let findings: [StandbyFinding]
    /// The standbys that lack messages of some origin, each with the reason. They must not be eligible.
    let incomplete: [String: String]

    package init(term: Term, findings: [StandbyFinding], incomplete: [String: String]) {
      (self.term, self.findings, self.incomplete) = (term, findings, incomplete)
    }
  }

  package var readiness: [NamespaceName: Checked] = [:]
  package var publicAddress: AddressStatus?
  /// Whether this broker has been told to stop.
  package var isStopping: Bool = false
  /// The namespaces in an ``UnattendedMove`` of this broker.
  var moving: Set<NamespaceName> = []

  func complete(_ state: inout AutoFailoverState, of namespace: NamespaceName) {
    (state.publicAddress, state.isLeaving) = (publicAddress, isStopping ? true : nil)
    if let checked = readiness[namespace], checked.term == state.term { state.readiness = checked.findings }
  }
}
