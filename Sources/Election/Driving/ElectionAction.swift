/// What the owner of an ``Elector`` must do.
package enum ElectionAction<Home: ElectedHome>: Equatable, Sendable {
  case send(ElectionMessage<Home>, to: String)
  /// Write these votes, delete those that are nil, and then report ``ElectionEvent/stored``. Each vote must be written
  /// atomically. If the write cannot succeed, discard the elector and start another from what is stored.
  case store([String: StoredVote<Home>?])
  case perform(namespace: String, ElectionTask<Home>)
  case audit(namespace: String, ElectionDecision)
}

package enum ElectionTask<Home: ElectedHome>: Equatable, Sendable {
  /// Run the failover of this takeover. It is requested again until it is reported.
  /// - Parameter sources: regions that have stored the term. Unless there is a witness, the failover must not finish
  ///   before it has collected everything from one of them.
  case promote(Mandate<Home>, term: Term, sources: [String])
  /// Make every broker wait for this standby again, and then wait until it has all that was acknowledged before.
  case catchUp(standby: String, ElectionTicket)
  /// Run a planned failover that ends with ``ElectionCommand/handOver(to:isDrained:)``.
  case failBack(to: String)
  /// Wait until every broker has given its permit up, so that the successor need not wait for the lease to end.
  case withdraw(ElectionTicket)
}
