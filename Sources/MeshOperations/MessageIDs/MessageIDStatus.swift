import Catalog
import Election
import Failover

/// Whether a failover to each standby would keep the message IDs. It compares no topics, unlike a plan.
package struct MessageIDStatus: Encodable, Sendable {
  package let choice: MessageIDChoice
  /// Without the standbys whose outlook is unknown.
  package private(set) var standbys: [String: MessageIDReport] = [:]
  /// The standbys that could keep the IDs according to the others, but do not answer.
  private var unknown: [String] = []
  /// True with three regions, where the outlook depends on how an election goes.
  private var mayChangeInElection: Bool?

  package init(of namespace: NamespaceName, _ survey: FailoverSurvey) {
    let home: NamespaceHome = survey.home
    choice = home.messageIDs
    if home.series != nil, let policy = survey.auto?.policy, policy.regions.count > 2 {
      mayChangeInElection = true
    }
    for name in Set(survey.states.keys).union(survey.unreachable.keys).sorted() where name != home.region {
      let outlook: MessageIDOutlook = survey.messageIDOutlook(in: name)
      if survey.states[name] == nil, home.series != nil, outlook.reason?.kind == .unchecked {
        unknown.append(name)
      } else {
        standbys[name] = MessageIDReport(outlook, choice: choice, of: namespace, in: home.region ?? "REGION")
      }
    }
  }

  package var lines: [String] {
    guard choice == .shared else {
      return ["Message IDs: local. Every failover changes them, unless you choose --message-ids shared."]
    }
    var lines: [String] = ["Message IDs: shared."]
    for (name, report) in standbys.sorted(by: { $0.key < $1.key }) {
      let alike: [String] = standbys.filter { $0.value == report }.keys.sorted()
      guard name == alike.first else { continue }
      let effect: String =
        report.changes
        ? "changes them\(report.cause)" : report.hasLocalHistory ? "changes the older ones" : "keeps them"
      lines.append("  A failover to \(alike.joined(separator: " or ")) \(effect).")
      lines += report.remedy.map { ["  \($0)"] } ?? report.historyLines
    }
    if mayChangeInElection == true {
      lines.append("  An election can still change them, if the survivors differ or the first winner cannot finish.")
    }
    return lines + unknown.map { "  Whether a failover to \($0) keeps them is unknown, because it does not answer." }
  }
}
