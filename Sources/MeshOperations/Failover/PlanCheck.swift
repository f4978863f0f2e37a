import MeshHealth

/// One thing that a failover plan has checked, or could not check.
package struct PlanCheck: Encodable, Sendable, Equatable {
  private enum CodingKeys: CodingKey { case subject, reason }

  package let subject: String
  /// Why it was not checked; nil if it was.
  package let reason: String?
  let findings: [Finding]

  static func checked(_ subject: String, _ findings: [Finding] = []) -> PlanCheck {
    PlanCheck(subject: subject, reason: nil, findings: findings)
  }

  static func unchecked(_ subject: String, because reason: String, _ findings: [Finding] = []) -> PlanCheck {
    PlanCheck(subject: subject, reason: reason, findings: findings)
  }
}
