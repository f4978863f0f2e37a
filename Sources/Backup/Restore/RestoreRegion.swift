import AdminClient
import Catalog
import Compaction

/// What the target region has before a restore.
struct RestoreRegion: Sendable {
  let name: String
  let namespace: NamespaceName
  let compactionOrder: CompactionOrder
  let unfinished: RestoreOrder?
  /// The namespace's policies; nil if the restore creates it, or has created it.
  let existing: NamespacePolicies?
  /// Whether a backlog quota by age would apply to the restored topics.
  let hasAgeQuota: Bool

  init(_ client: AdminClient, namespace: NamespaceName) async throws {
    let settings: [String: String] = try await client.get("/admin/v2/brokers/configuration/runtime")
    guard let name = settings["clusterName"], NamespaceName.isValidPart(name) else {
      throw BackupError(.invalid, "\(client.url) did not report a valid cluster name")
    }
    (self.name, self.namespace) = (name, namespace)
    compactionOrder = settings["compactionServiceFactoryClassName"]?.contains("EventTime") == true ? .eventTime : .log
    let order: RestoreOrder? = try await RestoreTarget(client, namespace: namespace).unfinished()
    unfinished = order
    existing = order != nil && order?.topics == nil ? nil : try await Self.policies(of: namespace, in: client)
    let (own, defaultSeconds): (BacklogQuota?, Int?) = (
      existing?.backlogQuotaMap[BacklogQuota.messageAge], Int(settings["backlogQuotaDefaultLimitSecond"] ?? "")
    )
    hasAgeQuota = own != nil || defaultSeconds ?? 0 > 0
  }

  func residency(of head: Manifest) -> SavedResidency {
    SavedResidency(
      saved: head.policies ?? NamespacePolicies(), source: head.series.region, target: name, existing: existing)
  }

  private static func policies(of name: NamespaceName, in client: AdminClient) async throws -> NamespacePolicies? {
    do {
      return try await client.get(
        AdminClient.path("/admin/v2/namespaces", name.tenant, name.localName), as: NamespacePolicies.self)
    } catch {
      guard error.status == 404 else { throw error }
      return nil
    }
  }
}
