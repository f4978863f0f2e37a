extension SubscriptionLag {
  /// The copies that consumers cannot rely on after a forced failover. The second count is a lower bound.
  package var unreliable: (skipping: Int, unconfirmed: Int) { (wouldSkip, max(unknown, withProblem &- wouldSkip)) }

  /// Nil unless a copy would skip messages. `region` is the one that reports this.
  func skipFinding(in region: String) -> Finding? {
    guard wouldSkip > 0 else { return nil }
    let count: String = "\(Humanize.counted(wouldSkip, "subscription")) of \(namespace)"
    let example: String? = worst.first(where: \.wouldSkip).map { copy in
      "\(wouldSkip > 1 ? ", such as" : ":") \(copy.subscription) of \(copy.topic)"
        + (copy.problem.map { " (\($0))" } ?? "")
    }
    return Finding(
      .wouldSkip, .critical, of: .init(region: region, to: to, namespace: namespace),
      "\(count) in \(region) would skip messages in \(to)\(example ?? "")",
      remedy: Self.skipRemedy(for: namespace, in: region))
  }

  static func skipRemedy(for namespace: String, in region: String) -> String {
    "Run `meridian lag --subs --namespace \(namespace)` for the reasons. Unless it asks for a reset, let the consumers "
      + "in \(region) process those messages before they move. If none run there, see "
      + "docs/concepts/replicated-subscriptions.md#when-copies-start-at-different-positions"
  }
}
