import Catalog
import Failover
import Glibc
import MeshOperations

/// What `run`, `cancel` or `release` did with one namespace.
package struct FailoverResult: Encodable, Sendable {
  private let namespace: NamespaceName
  private var home: NamespaceHome?
  /// The regions that have not confirmed the change, with the reasons.
  private var unconfirmed: [String: String]?
  /// Why the target may lack messages that another survivor has.
  private var uncollected: [String]?
  private var error: String?
  /// What a forced failover left behind.
  var loss: [FailoverRisk]?
  var findings: [FailoverFinding]?

  package init(_ namespace: NamespaceName, _ outcome: FailoverCoordinator.Outcome) {
    (self.namespace, home, unconfirmed) = (namespace, outcome.home, outcome.unconfirmed)
    uncollected = outcome.uncollected.isEmpty ? nil : outcome.uncollected
  }

  private init(_ namespace: NamespaceName, error: any Error) { (self.namespace, self.error) = (namespace, "\(error)") }

  /// Prints all results, and then throws if any is a failure.
  static func report(
    _ results: [Result<FailoverResult, any Error>], of namespaces: [NamespaceName], _ scope: FailoverScope, json: Bool
  ) throws {
    let all: [FailoverResult] = zip(namespaces, results).map { namespace, result in
      do { return try result.get() } catch { return FailoverResult(namespace, error: error) }
    }
    if json { try scope.printJSON(all) } else { print(all.flatMap(\.lines)) }
    fflush(nil)
    let errors: [String] = all.compactMap { result in result.error.map { "\(result.namespace): \($0)" } }
    guard errors.isEmpty else { throw CommandFailure(lines: errors) }
  }

  package var lines: [String] {
    guard let home else { return [] }
    var lines: [String] = ["\(namespace): \(home.summary)"]
    for (region, reason) in (unconfirmed ?? [:]).sorted(by: { $0.key < $1.key }) {
      lines.append("\(region) has not confirmed this, and treats clients as before until it hears of it: \(reason)")
    }
    lines += (uncollected ?? []).map { "Not collected from the other survivors: \($0)" }
    lines += (loss ?? []).flatMap { $0.lines("Left behind in") }
    if loss?.contains(where: \.hasCount) == true {
      lines.append(
        "  Each count is an upper bound at the time of its report, before any collection from other survivors.")
    }
    lines += home.takeoverLines(namespace)
    // Producers are still stopped, so this must be the last thing that the operator reads.
    return lines + (findings ?? []).filter { $0.code == .quorum }.flatMap(\.lines)
  }
}
