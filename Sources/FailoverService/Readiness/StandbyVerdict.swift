import Failover
import MeshHealth

/// Turns the repeated checks of one standby into what health shows. A value without I/O.
struct StandbyVerdict: Sendable {
  /// Health has its own findings about links, storage, addresses and lost messages.
  private static let shown: Set<Finding.Code> = [
    .missingGrant, .unreplicatedTopic, .unreplicatedSubscription, .wouldSkip, .staleSubscription, .noTransactions,
    .schemas, .rolledBack, .refusedCredentials, .doubt, .clientLibrary, .heldProducers, .voidTransactions,
  ]
  /// What only the standby's answer can show.
  private static let remote: Set<Finding.Code> = [
    .missingGrant, .noTransactions, .schemas, .rolledBack, .doubt, .heldProducers, .voidTransactions,
  ]
  /// Findings travel in each region's report, which has a size limit.
  private static let longestItem: Int = 200

  private(set) var findings: [StandbyFinding] = []
  /// Why the standby lacks messages that another region has; nil if it is not known to.
  private(set) var incompleteness: String?
  /// What the standby's own record says. It needs no second check.
  var doubt: String? { last.first { $0.code == .doubt }?.text }
  private let standby: String
  private var last: [Finding] = []
  private var lasting: [Finding] = []

  init(of standby: String) { self.standby = standby }

  /// Whether a problem is waiting to be confirmed.
  var isUnsettled: Bool { last.count { $0.severity == .critical } > lasting.count { $0.severity == .critical } }

  /// A finding counts once two checks in a row have made it, because a new subscription or grant takes a moment to arrive.
  mutating func take(_ found: [Finding], unchecked: [String]) {
    lasting = found.filter { new in last.contains { $0.code == new.code && $0.severity == new.severity }
    }
    last = found
    incompleteness = lasting.first { $0.code == .loss || $0.code == .rolledBack }?.text
    findings = lasting.filter { Self.shown.contains($0.code) }.map { finding in
      StandbyFinding(
        standby: standby, code: finding.code.rawValue, isProblem: finding.severity == .critical,
        text: Self.summary(of: finding), remedy: finding.remedy)
    }
    findings += (unchecked + lasting.filter { $0.code == .incomplete }.map(Self.summary)).map(notChecked)
  }

  /// A check that could not run does not clear a known problem.
  /// - Parameter local: what this region has found without the standby; nil if it has not looked.
  mutating func fail(_ reason: String, local: [Finding]? = nil) {
    let known: [Finding] = lasting.filter {
      $0.severity == .critical && (local == nil || Self.remote.contains($0.code))
    }
    take((local ?? []) + known, unchecked: ["\(standby): \(reason.prefix(Self.longestItem))"])
  }

  private func notChecked(_ text: String) -> StandbyFinding {
    StandbyFinding(
      standby: standby, code: Finding.Code.unchecked.rawValue, isProblem: false, text: "not checked: \(text)",
      remedy: "")
  }

  /// One line, with the first items.
  static func summary(of finding: Finding) -> String {
    let items: [String] = finding.items.prefix(2).map { String($0.prefix(longestItem)) }
    guard !items.isEmpty else { return finding.text }
    return "\(finding.text): \(items.joined(separator: "; "))\(finding.items.count > items.count ? "; and more" : "")"
  }
}
