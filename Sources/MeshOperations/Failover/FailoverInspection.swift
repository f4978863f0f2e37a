import AdminClient
import Catalog
import Credentials
import EventLoops
import Failover
import MeshHealth

/// Runs the checks of a failover plan that make requests of their own. None of them can stop a forced failover.
struct FailoverInspection: Sendable {
  typealias Check = @Sendable (FailoverInspection) async throws -> [PlanCheck]

  /// The subject is listed as not checked if the check throws.
  private static let checks: [(subject: String, run: Check)] = [
    ("failover epochs", EpochCheck.check),
    ("schemas", SchemaCheck.check),
    (VoidOutputCheck.subject, VoidOutputCheck.check),
    (VoidInputCheck.subject, VoidInputCheck.check),
    ("compacted topics", TableCheck.check),
    ("the client address", ClientAddressCheck.check),
    ("the source of the client address", ClientAddressCheck.recordedAddress),
    ("URL schemes", ClientAddressCheck.schemes),
    ("credentials", CredentialCheck.check),
    ("the application's token", ApplicationCheck.check),
    ("the routes of applications", ClientAddressCheck.routes),
  ]

  let namespace: NamespaceName
  let target: FailoverRegion
  /// The namespace's other regions that answered.
  let sources: [FailoverRegion]
  let survey: FailoverSurvey
  /// Where clients are sent.
  let address: BrokerAddress
  let isForced: Bool
  /// The target's settings, under Pulsar's names.
  let settings: [String: String]
  /// The namespace's policies in the target.
  let policies: NamespacePolicies
  /// By region, including the target.
  let facts: [String: FailoverFacts]
  /// The credential that `--as` specifies.
  let application: ClientCredential?
  let group: any EventLoopGroup

  /// False in the console: a broker does not connect to an address that another region chooses.
  var mayConnect: Bool { target.client.endpoint.identity.isDirect }

  func finding(
    _ code: Finding.Code, _ severity: Finding.Severity, _ text: String, items: [String] = [], remedy: String = ""
  ) -> Finding {
    Finding(code, severity, of: .init(to: target.name, namespace: "\(namespace)"), text, items: items, remedy: remedy)
  }

  func run() async -> [PlanCheck] {
    // Clients are already down while a forced failover is planned.
    let limit: TimeAmount = isForced ? .seconds(5) : .seconds(60)
    let results: [[PlanCheck]] = await Self.checks.concurrentMap { check -> [PlanCheck] in
      do {
        return try await withTimeout(limit, on: group.any()) { try await check.run(self) }
      } catch {
        let failure: Finding = finding(.unchecked, .warning, "failed to check \(check.subject)", items: ["\(error)"])
        return [.unchecked(check.subject, because: "the check failed", [failure])]
      }
    }
    return results.joined().map { check in
      let findings: [Finding] = check.findings.map { isForced ? $0.rated(min($0.severity, .warning)) : $0 }
      return PlanCheck(subject: check.subject, reason: check.reason, findings: findings)
    }
  }
}
