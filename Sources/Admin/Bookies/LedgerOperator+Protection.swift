import Catalog
import Ledgers
import MetadataStore

extension LedgerOperator {
  /// Reads the namespace's record itself, because a bookie has no policy store.
  func requireUnprotected(_ ledger: LedgerSummary) async throws {
    let path: [Substring] = ledger.customMetadata["pulsar/managed-ledger"]?.split(separator: "/") ?? []
    guard path.count > 2, let namespace = try? NamespaceName(tenant: String(path[0]), localName: String(path[1])),
      let record = try await metadata.get(PolicyKey.namespace(namespace).path), ProtectionGate.mayBeProtected(record)
    else { return }
    let region: String? = try await metadata.get(ProtectionGate.nameKey).map(ProtectionGate.regionName)
    throw BrokerError.protected(namespace, in: [region ?? "its region"], "delete ledger \(ledger.ledgerID)")
  }
}
