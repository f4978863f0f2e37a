import Catalog
import MeshHealth

/// Applies a backup's latest residency rules and allowed clusters to a restore.
///
/// They never exclude the region that wrote the backup: it had the messages, and a tenant admin can set both.
struct SavedResidency: Sendable {
  let saved: NamespacePolicies
  let source: String
  let target: String
  /// The policies of the namespace that is restored into, unless it is new.
  let existing: NamespacePolicies?

  var denied: [String] { saved.residencyDeny.filter { $0 != target || $0 != source } }

  /// Restored topics replicate as an existing namespace does.
  private var reached: [String] {
    guard let existing else { return [target] }
    return [target] + existing.replicationClusters.filter { $0 != target && !existing.residencyDeny.contains($0) }
  }

  private var outside: [String] {
    saved.allowedClusters.isEmpty ? [] : reached.filter { $0 != source && !saved.allowedClusters.contains($0) }
  }

  private var allowed: String { "allowed clusters (\(saved.allowedClusters.joined(separator: ", ")))" }

  func requireAllowed(in namespace: NamespaceName, ignoresAllowedClusters: Bool) throws {
    func remedy(_ region: String) -> String {
      region == target ? ": restore in another region" : ", to which \(namespace) replicates: use a new namespace"
    }
    if let region: String = reached.first(where: { denied.contains($0) }) {
      throw BackupError(.invalid, "a residency rule in the backup denies region \(region)\(remedy(region))")
    }
    guard !ignoresAllowedClusters, let region: String = outside.first else { return }
    throw BackupError(
      .invalid, "the backup's \(allowed) exclude region \(region)\(remedy(region)), or add --ignore-allowed-clusters")
  }

  var findings: [Finding] {
    var findings: [Finding] = []
    if denied != saved.residencyDeny {
      let text =
        "A residency rule in the backup denies \(target). It is not applied, because that region wrote the backup"
      findings.append(Finding(.operation, .warning, text))
    }
    if !outside.isEmpty {
      findings.append(
        Finding(.operation, .warning, "Messages enter regions outside the backup's \(allowed)", items: outside))
    } else if !saved.allowedClusters.isEmpty, saved.allowedClusters != existing?.allowedClusters {
      findings.append(Finding(.operation, .notice, "The backup's \(allowed) are not restored"))
    }
    return findings
  }
}
