import Bytes
import Catalog
import Members
import MetadataStore
import Ownership

/// The running processes of a region that accept tokens, and what each has applied. Proxies leave tokens to the brokers.
struct Verifiers: Sendable {
  enum Member: Equatable, Sendable, CustomStringConvertible {
    case broker(String), bookie(String)

    var isBroker: Bool { if case .broker = self { true } else { false } }
    var description: String { words.joined(separator: " ") }
    var key: String { VerifierReport.prefix + words.joined(separator: "/") }

    private var words: [String] {
      switch self {
      case .broker(let name): ["broker", name]
      case .bookie(let id): ["bookie", id]
      }
    }
  }

  private struct BookiePorts: Decodable { let httpPort: Int? }

  let all: [(member: Member, report: VerifierReport?)]
  /// Those that lost their registration without stopping. One that is still running has an old list.
  var vanished: [Member] = []

  /// - Parameter own: the broker that asks, whose report may be newer than the published one.
  static func read(_ metadata: any MetadataStore, own: Member, _ ownReport: VerifierReport) async throws -> Verifiers {
    var members: [Member] = try await metadata.keys(prefix: RegionKeys.sessions).map {
      .broker(String($0.dropFirst(RegionKeys.sessions.count)))
    }
    var withoutHTTP: [Member] = []
    for record in try await metadata.list(prefix: "/bookies/available/") {
      let ports: BookiePorts? = try? PolicyJSON.decode(BookiePorts.self, from: record.value, what: record.key)
      let bookie: Member = .bookie(String(record.key.split(separator: "/").last ?? ""))
      if ports?.httpPort == nil { withoutHTTP.append(bookie) } else { members.append(bookie) }
    }
    var reports: [String: VerifierReport] = [:]
    for record in try await metadata.list(prefix: VerifierReport.prefix) {
      reports[record.key] = try? PolicyJSON.decode(VerifierReport.self, from: record.value, what: record.key)
    }
    let expected: [Member] = try await RosterStore(metadata).read().unstopped.compactMap {
      $0.kind == .broker ? .broker($0.name) : $0.kind == .bookie ? .bookie($0.name) : nil
    }
    let present: [Member] = [own] + members + withoutHTTP
    return Verifiers(
      all: [(own, ownReport)] + members.filter { $0 != own }.map { ($0, reports[$0.key]) },
      vanished: expected.filter { !present.contains($0) })
  }

  /// Throws if the revocation could keep the brokers from calling each other.
  func requireUnaffected(by revocation: Revocation) throws(PolicyError) {
    let users: [Member] = all.filter { $0.report?.ownToken.map(revocation.applies) == true }.map(\.member)
    guard users.isEmpty else {
      throw PolicyError(
        .conflict,
        "This would revoke the token in brokerClientAuthenticationParameters of \(Self.text(users)). "
          + "Replace that token first, and with --role pass the new one as --keep")
    }
    let silent: [Member] = all.filter { $0.member.isBroker && $0.report == nil }.map(\.member)
    guard !silent.isEmpty, case .role(let role, _, _) = revocation,
      all.contains(where: { $0.report?.ownToken?.role.map(Name.init) == Name(role) })
    else { return }
    throw PolicyError(
      .conflict, "The brokers use this role, and the token of \(Self.text(silent)) is unknown. Finish the upgrade first"
    )
  }

  /// - Parameter issuer: the region whose list came with shared credentials; nil for this region's list.
  func enforcement(in region: String, of revision: Int64, from issuer: String? = nil) -> RevocationEnforcement {
    var (problems, isPending): ([String], Bool) = ([], false)
    for (member, report) in all where issuer == nil || member.isBroker {
      if let report, report.authenticates ? report.onlyLogs : member.isBroker {
        let setting: String = report.authenticates ? "accessLogOnly=true" : "authenticationEnabled=false"
        problems.append("\(member) admits every client (\(setting))")
      } else if (issuer.map { report?.sharedRevisions[$0] } ?? report?.revision) ?? .min < revision {
        problems.append("\(member) \(report == nil ? "runs an earlier release or is starting" : "has not confirmed")")
        isPending = true
      }
    }
    let state: RevocationEnforcement.State = isPending ? .pending : problems.isEmpty ? .unknown : .notEnforced
    problems += vanished.filter { issuer == nil || $0.isBroker }.map { "\($0) has crashed, or cannot reach etcd" }
    guard problems.isEmpty else {
      return RevocationEnforcement(region, state, problems.joined(separator: "; "))
    }
    var scope: String = issuer.map { "for tokens that \($0) has issued" } ?? "by every running process"
    if all.contains(where: { $0.member.isBroker && $0.report?.trustsProxies == true }) {
      scope += "; an Apache Pulsar proxy needs forwardAuthorizationCredentials=true"
    }
    return RevocationEnforcement(region, .enforced, scope)
  }

  private static func text(_ members: [Member]) -> String { members.map(\.description).joined(separator: ", ") }
}
