import Transport

/// What an action would do, and the work that does it.
package struct ActionPlan: Sendable {
  /// Changes nothing. The binary supplies it, so that the console runs the code of the command line.
  package typealias Planner = @Sendable (ConsoleAction, ActionRegions) async -> ActionPlan
  package typealias Work = @Sendable (_ progress: @escaping @Sendable ([String]) -> Void) async -> Outcome

  package enum Outcome: Sendable {
    case succeeded([String])
    case failed([String])
  }

  package enum Level: String, CaseIterable, Encodable, Sendable { case blocker, warning, info }

  struct Finding: Encodable, Sendable {
    let level: Level
    let text: String
  }

  package var steps: [String] = []
  /// It does not run if there is a blocker.
  package var work: Work?
  private var added: [Finding] = []

  package init() {}

  /// The most serious first.
  var findings: [Finding] { Level.allCases.flatMap { level in added.filter { $0.level == level } } }

  /// The first blocker.
  package var whyNot: String? { added.first { $0.level == .blocker }?.text }

  /// Adds one finding, unless there are no lines.
  package mutating func add(_ level: Level, _ lines: [String]) {
    if !lines.isEmpty { added.append(Finding(level: level, text: ActionRecord.text(lines))) }
  }
}

/// What a broker needs to run the console's actions.
package struct ActionSources: Sendable {
  let planner: ActionPlan.Planner
  /// The regions that are sent the user's token.
  let sharedTokenClusters: [String]
  /// The CAs for the admin ports of other regions. It has no certificate, which would be the broker's credential.
  private(set) var trust: TLSConfiguration

  package init(
    planner: @escaping ActionPlan.Planner, sharedTokenClusters: [String], trustRootsFile: String?, rules: TLSRules,
    peerAuthorities: PeerAuthorities?
  ) {
    (self.planner, self.sharedTokenClusters) = (planner, sharedTokenClusters)
    trust = TLSConfiguration(trustRootsFile: trustRootsFile)
    trust.rules = rules
    trust.peerAuthorities = peerAuthorities
  }
}
