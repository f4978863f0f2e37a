import Election

/// What gives a region its vote back. Health, plans and the status all say the same.
package enum VoteRemedy {
  package static func text(for region: String, in namespace: String, _ policy: ElectionPolicy, active: String) -> String
  {
    guard region != active else {
      return
        "Run `meridian failover auto disable \(namespace)`, and then `\(enabling(namespace, policy, active: active))`."
    }
    return "Run `\(enabling(namespace, policy, active: active))`."
  }

  /// The command keeps no option that it is not given.
  private static func enabling(_ namespace: String, _ policy: ElectionPolicy, active: String) -> String {
    let flags: [(name: String, isOn: Bool)] = [
      ("observe", policy.mode == .observing), ("continue-alone", policy.continuesAlone),
      ("allow-loss", policy.allowsLoss), ("fail-back", policy.failsBack),
    ]
    // Failback returns to the region that the command names.
    let first: String = policy.failsBack ? policy.regions.first ?? active : active
    return "meridian failover auto enable \(namespace) --active \(first)"
      + (policy.witness.map { " --witness \($0)" } ?? "")
      + flags.filter(\.isOn).map { " --\($0.name)" }.joined()
  }
}
