import Catalog
import MeshHealth

/// Warns if a failover ends the last backup of a namespace. A standby's backup continues while it receives the messages.
struct BackupCheck {
  let namespace: NamespaceName
  let target: String
  /// The regions that answer, and that the target replicates to.
  let receivers: [String]

  /// - Parameter statuses: the latest known status of each region of the namespace.
  func run(on statuses: [RegionStatus]) -> [PlanCheck] {
    let backing: [String] = statuses.filter { $0.backups?.contains { $0.namespace == "\(namespace)" } == true }
      .map(\.region)
    guard !backing.isEmpty else { return [] }
    guard Set(backing).isDisjoint(with: receivers + [target]) else { return [.checked("backups")] }
    let warning = Finding(
      .backup, .warning, of: .init(to: target, namespace: "\(namespace)"),
      "no region will back up the new messages of \(namespace): its backup is in \(backing.joined(separator: ", ")), "
        + "which \(target) does not reach or replicate to",
      remedy: "The existing backup stays restorable. Run `meridian backup enable \(namespace)` in \(target).")
    return [.checked("backups", [warning])]
  }
}
