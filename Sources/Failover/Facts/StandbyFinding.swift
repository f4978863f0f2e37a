/// What the active region has found out about a failover to one standby.
package struct StandbyFinding: Codable, Hashable, Sendable {
  package let standby: String
  /// As in the plan of a failover.
  package let code: String
  /// False for a notice, or a check that could not run.
  package let isProblem: Bool
  package let text: String
  package let remedy: String

  package init(standby: String, code: String, isProblem: Bool, text: String, remedy: String) {
    (self.standby, self.code, self.isProblem, self.text, self.remedy) = (standby, code, isProblem, text, remedy)
  }
}
