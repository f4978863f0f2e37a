import AdminClient
import Catalog
import EventLoops
import Statistics

/// The checks of `meridian doctor`. They change nothing.
package struct Doctor: Sendable {
  package struct Recovery: Decodable, Sendable {
    var underReplicatedLedgers: Int
    var isEnabled: Bool
    var auditor: String?

    package init(underReplicatedLedgers: Int, isEnabled: Bool, auditor: String?) {
      (self.underReplicatedLedgers, self.isEnabled, self.auditor) = (underReplicatedLedgers, isEnabled, auditor)
    }
  }

  static let settlingSeconds: Int = 4

  private let mesh: MeshClient
  private let listener: String?
  private let isStrict: Bool

  /// - Parameters:
  ///   - listener: the listener that must be reachable from this machine; nil to use any that is.
  ///   - isStrict: whether a destination that keeps nothing is a fault.
  package init(_ mesh: MeshClient, listener: String?, isStrict: Bool) {
    (self.mesh, self.listener, self.isStrict) = (mesh, listener, isStrict)
  }

  package func run() async -> [DoctorRow] {
    let view = await settledView()
    let results = await view.members.concurrentMap { await examine($0) }
    var findings = results.flatMap(\.findings)
    findings += ReplicationChecks(view: view, isStrict: isStrict).findings(policies: await policies(view))
    return findings + Self.findings(of: "mesh", versions: results.flatMap(\.versions))
  }

  static func findings(of subject: String, versions all: [String]) -> [DoctorRow] {
    let versions: [String] = Set(all).sorted()
    guard !versions.isEmpty else { return [] }
    return [
      DoctorRow(
        of: subject, check: "versions", found: versions.joined(separator: ", "), isWell: versions.count == 1,
        advice: "Finish the upgrade, one process at a time.")
    ]
  }

  /// A backlog is unknown for a moment whenever a topic is created or moves. That is a fault only if it lasts.
  static func isSettled(_ view: MeshView) -> Bool {
    !view.currentStatuses.flatMap(\.report.links).contains {
      $0.state == .connecting || $0.state == .behind && $0.behindMessages == nil
    }
  }

  private func settledView() async -> MeshView {
    var view = await mesh.collector().view { WallClock.nowMs() }
    for _ in 0..<Self.settlingSeconds where !Self.isSettled(view) {
      await pauseUnlessCancelled(for: .seconds(1))
      view = await mesh.collector().view { WallClock.nowMs() }
    }
    return view
  }

  private func examine(_ member: MeshView.Member) async -> (findings: [DoctorRow], versions: [String]) {
    let (region, nowMs) = (member.region, WallClock.nowMs())
    let reported = region.isCurrent ? member.status.map { ReplicationChecks.findings(of: $0, nowMs: nowMs) } ?? [] : []
    guard let index = member.answer, region.answered else { return ([Self.finding(unexamined: region)] + reported, []) }
    do {
      let client = try mesh.client(index)
      let brokers = try await BrokerChecks(
        region: region.name, endpoint: mesh.regions[index], client: client, listener: listener, timeout: mesh.timeout
      ).run()
      let stored = await Self.storage(
        of: region.name, owners: { try await client.get("/meridian/v1/bundles") },
        recovery: { try await client.get("/api/v1/autorecovery/details") })
      return (brokers.findings + stored + reported, brokers.versions)
    } catch {
      let advice = Self.advice(httpStatus: (error as? AdminClientError)?.status)
      return (
        [DoctorRow(of: region.name, check: "region", found: "\(error)", isWell: false, advice: advice)] + reported, []
      )
    }
  }

  static func finding(unexamined region: MeshLag.Region) -> DoctorRow {
    guard !region.wasAsked else {
      return DoctorRow(
        of: region.name, check: "region", found: "\(region.adminUrl): \(region.problem ?? "no answer")", isWell: false,
        advice: advice(httpStatus: region.httpStatus))
    }
    guard region.isCurrent else {
      return DoctorRow(
        of: region.name, check: "region",
        found: region.ageSeconds.map { "last report \(Humanize.seconds($0)) ago" } ?? "no report yet", isWell: false,
        advice: "Check that the region is running and that its links are up.")
    }
    return DoctorRow(
      of: region.name, check: "region",
      notice: "status was relayed by \(region.via ?? "another region"), so the brokers were not checked",
      hint: "To check its brokers and storage too, add its --context or --admin-url.")
  }

  private static func advice(httpStatus: Int?) -> String {
    switch httpStatus {
    case 401:
      "The region rejected the credentials. Use a token or certificate of that region; `meridian context add` stores one "
        + "for each region."
    case 403: "The role lacks permission. Use a superuser, or a role listed in observerRoles."
    case 405, 412: "Correct the name given with --listener."
    default: "Check the address, and that a broker is running and can reach its metadata store."
    }
  }

  static func storage(
    of region: String, owners readOwners: () async throws -> [String: String], recovery: () async throws -> Recovery
  ) async -> [DoctorRow] {
    let owners = await DoctorRow(
      of: region, check: "owners",
      advice: """
        Start a broker that the namespace's isolation policy allows; `meridian bundles list` shows which broker \
        owns each bundle.
        """
    ) {
      let owners: [String: String] = try await readOwners()
      let orphans = owners.filter { $0.value.isEmpty }.map(\.key)
      let problem = orphans.min().map { "no owner for \(Humanize.counted(orphans.count, "bundle")), such as \($0)" }
      return (orphans.isEmpty, problem ?? "all \(owners.count) bundles have an owner")
    }
    let copies = await DoctorRow(
      of: region, check: "copies",
      advice: "Start the bookies that are down, and follow the repair with `meridian autorecovery status`."
    ) {
      let status: Recovery = try await recovery()
      let repairs = status.isEnabled && status.auditor != nil
      return (
        status.underReplicatedLedgers == 0 && repairs,
        Humanize.counted(status.underReplicatedLedgers, "under-replicated ledger")
          + (repairs ? "" : "; auto-recovery is not running")
      )
    }
    return [owners, copies]
  }

  /// The shared policies of the namespaces that differ, by namespace and region, where this role may read them.
  private func policies(_ view: MeshView) async -> [String: [String: [String: String]]] {
    let names = PolicyDrift.find(in: view.currentStatuses).prefix(50).compactMap { try? NamespaceName($0.namespace) }
    let requests = names.flatMap { name in view.members.filter(\.region.answered).map { (name, $0) } }
    let answers = await requests.concurrentMap { name, member -> [String: String]? in
      guard let index = member.answer else { return nil }
      let path = AdminClient.path("/admin/v2/namespaces", name.tenant, name.localName)
      let policies: NamespacePolicies? = try? await mesh.client(index).get(path)
      return policies?.comparableValues(in: member.region.name)
    }
    return zip(requests, answers).reduce(into: [:]) { all, pair in
      all[pair.0.0.description, default: [:]][pair.0.1.region.name] = pair.1
    }
  }
}
