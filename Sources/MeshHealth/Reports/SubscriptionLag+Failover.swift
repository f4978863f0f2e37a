extension SubscriptionLag {
  /// The copies that consumers cannot rely on after a forced failover. The second count is a lower bound.
  package var unreliable: (skipping: Int, unconfirmed: Int) { (wouldSkip, max(unknown, withProblem &- wouldSkip)) }
}
