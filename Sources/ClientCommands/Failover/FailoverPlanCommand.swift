import Catalog
import Commands
import MeshOperations

/// `meridian failover plan`.
struct FailoverPlanCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "plan", abstract: "Show what a failover would put at risk, and what would stop clients.",
    discussion: """
      Prints the messages that the target does not have yet, in seconds, messages and
      bytes. Checks grants, subscriptions, retention, links and the replication quorum.
      Changes nothing. Exits 1 if `failover run` would refuse to start.

      Example: meridian failover plan acme/orders --to eu
      """)

  @OptionGroup var scope: FailoverScope
  @OptionGroup var target: FailoverTarget
  @OptionGroup var options: FailoverOptions

  func run() async throws {
    let plans = try await target.plans(scope, in: options.connect())
    if options.json { try scope.printJSON(plans) } else { print(Array(plans.map(\.lines).joined(separator: [""]))) }
    if plans.contains(where: { $0.refusal != nil || $0.hasProblems }) { throw ExitCode(1) }
  }
}

extension FailoverPlan {
  package var clientLines: [String] {
    let urls = [address.serviceURL, address.serviceURLTLS].filter { !$0.isEmpty }.joined(separator: " or ")
    return ["Clients are sent to \(urls)"]
      + (needsCredentials ? ["  They keep their credentials and trusted CAs, which must work in \(to) too."] : [])
  }

  /// Why `--hold` cannot be used.
  package var holdRefusal: String? {
    guard home.region == to, let late = home.takeover?.lateMessages, late != .hold else { return nil }
    return "--hold cannot be added after the failover: the messages \(late.fate)."
  }

  var lines: [String] {
    var lines: [String] = ["Failover of \(namespace) to \(to)", "Now: \(home.summary)"]
    lines += unreachable.map { "Unreachable: \($0): \($1)" }.sorted()
    lines += atRisk.flatMap { $0.lines("At risk in") }
    lines += clientLines
    if let refusal { lines.append("Problem: \(refusal)") }
    lines += findings.flatMap(\.lines)
    return lines + (refusal == nil && findings.isEmpty ? ["No problems found."] : [])
  }
}
