/// What one voter knows about a namespace, for status pages, alerts and routing.
package struct ElectionStatus<Home: ElectedHome>: Equatable, Sendable {
  /// It may not be durable yet.
  package let vote: StoredVote<Home>
  /// The other voters that do not answer. While the holder is one of them, a standby parks lookups.
  package let silentVoters: [String]
  /// The voters that answer but cannot store, including this one.
  package let sickVoters: [String]
  /// How long damping still prevents an automatic move.
  package let dampedFor: Milliseconds
}
