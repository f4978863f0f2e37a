import Broker
import Catalog
import MetadataStore
import Ownership

/// Keeps the releases that know no protection from starting in a region with a protected namespace. An unreadable namespace
/// record is not enough, because their forced deletion of a topic does not read it.
///
/// The gate is a note after the region's recorded name, which those releases check at the start and quote in their error.
package enum ProtectionGate {
  package static let nameKey: String = "/region/name"
  /// Their error suggests a rename, which would remove the note. It quotes 100 characters, including the name.
  private static let note: String = " (do NOT rename: first run 'namespaces unprotect' with the later release)"

  package static func regionName(in record: MetadataRecord) -> String {
    let text: String = String(decoding: record.value, as: UTF8.self)
    return text.hasSuffix(note) ? String(text.dropLast(note.count)) : text
  }

  /// Adds or removes the note. It checks again after each write, because another namespace may have changed meanwhile.
  package static func update(of region: String, in metadata: any MetadataStore) async throws {
    while true {
      let present: MetadataRecord? = try await metadata.get(nameKey)
      let isNeeded: Bool = try await metadata.list(prefix: PolicyKey.namespaces).contains(where: mayBeProtected)
      let wanted: [UInt8] = Array(((present.map(regionName) ?? region) + (isNeeded ? note : "")).utf8)
      guard present.map({ $0.value != wanted }) ?? isNeeded else { return }
      do {
        try await metadata.put(nameKey, wanted, expected: present.map { .exactly($0.version) } ?? .absent)
      } catch MetadataError.versionMismatch {
        try Task.checkCancellation()
      }
    }
  }

  static func mayBeProtected(_ record: MetadataRecord) -> Bool {
    guard record.value.first == 0 else { return false }
    let policies: NamespacePolicies? = try? PolicyJSON.decodeStored(
      NamespacePolicies.self, from: record.value, at: record.key)
    return policies.map { $0.protection != nil } ?? true
  }
}

extension AdminServices {
  /// Throws unless every running broker would enforce a new protection.
  func requireProtectingBrokers(for namespace: NamespaceName) async throws {
    guard sources.member != nil, try await !policies.isProtected(namespace) else { return }
    try await requireUpgradedBrokers(to: "protect", namespace)
  }

  /// Throws if a running broker could not read the namespace's record with a protection or a restore in it.
  func requireUpgradedBrokers(to verb: String, _ namespace: NamespaceName) async throws {
    guard let member = sources.member else { return }
    for other in ownership?.others ?? [] {
      do {
        // This request came with the same release as protection, and changes nothing.
        _ = try await member.peers.ask(other, .backupBacklog(namespace: namespace)) as Int64
      } catch {
        guard WireText.brokerRequest.occurs(in: error) else {
          throw BrokerError.notReady("Cannot \(verb) \(namespace): failed to check broker \(other.broker): \(error)")
        }
        throw PolicyError(
          .preconditionFailed,
          "Cannot \(verb) \(namespace): broker \(other.broker) runs an earlier release; upgrade all brokers first")
      }
    }
  }

  func protectionChanged(in namespace: NamespaceName) async throws {
    try await ProtectionGate.update(of: localCluster, in: policies.metadata)
    await sources.member?.policyUpdater.policiesChanged(namespace)
  }
}
