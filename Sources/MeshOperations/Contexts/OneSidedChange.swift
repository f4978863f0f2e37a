/// A change to a namespace's replication clusters in one region, and what it leaves undone in the others.
package struct OneSidedChange: Sendable {
  /// What another region says about the namespace.
  package enum Remote: Equatable, Sendable {
    /// The region has the namespace, with these replication clusters.
    case clusters([String])
    case namespaceMissing
    /// The region could not be asked, for this reason.
    case unknown(String)
  }

  private let namespace: String
  private let local: String
  private let before: Set<String>
  private let after: Set<String>

  /// - Parameters:
  ///   - local: the region that was changed.
  ///   - before: its replication clusters before the change.
  ///   - after: its replication clusters after the change.
  package init(namespace: String, local: String, before: [String], after: [String]) {
    self.namespace = namespace
    self.local = local
    self.before = Set(before)
    self.after = Set(after)
  }

  /// The other regions that the namespace listed before or after the change.
  package var affected: [String] { before.union(after).subtracting([local]).sorted() }

  /// Messages for the operator, ending with the remedies; empty if all regions agree.
  ///
  /// - Parameter withoutContext: regions that `meridian replication` cannot change, such as those of Apache Pulsar.
  package func notices(_ remotes: [String: Remote], withoutContext: Set<String> = []) -> [String] {
    var notices: [String] = []
    var (needsEnable, needsDisable) = (false, [String]())
    for region in Set(affected).union(remotes.keys).subtracting([local]).sorted() {
      let isListed = after.contains(region)
      guard let notice = notice(region, remotes[region] ?? .unknown("no address is known")) else { continue }
      notices.append(notice)
      if withoutContext.contains(region) {
        let clusters: String = (isListed ? after.union([local]).sorted() : [region]).joined(separator: ",")
        notices.append(
          "in \(region), with its own tools, run: namespaces set-clusters \(namespace) --clusters \(clusters)")
      } else if isListed {
        needsEnable = true
      } else {
        needsDisable.append(region)
      }
    }
    if needsEnable {
      let regions = ([local] + after.subtracting([local]).sorted()).joined(separator: ",")
      notices.append(
        "to replicate in all directions, run: meridian replication enable \(namespace) --regions \(regions)")
    }
    if !needsDisable.isEmpty {
      let regions = (after.subtracting([local]).isEmpty ? [local] : []) + needsDisable
      notices.append(
        "to stop replication in both directions, run: meridian replication disable \(namespace) "
          + "--regions \(regions.joined(separator: ","))")
    }
    return notices
  }

  private func notice(_ region: String, _ remote: Remote) -> String? {
    switch (remote, after.contains(region)) {
    case (.namespaceMissing, true):
      "namespace \(namespace) does not exist in \(region), so \(region) rejects the messages that \(local) sends"
    case (.clusters(let clusters), true) where !clusters.contains(local):
      """
      \(region) does not list \(local) as a replication cluster of \(namespace), so messages published in \(region) \
      do not reach \(local)
      """
    case (.clusters(let clusters), false) where clusters.contains(local):
      "\(region) still replicates namespace \(namespace) to \(local)"
    case (.unknown(let reason), let isListed) where isListed || before.contains(region):
      "this change is one-sided: it applies to \(local) only, and \(region) was not checked (\(reason))"
    default: nil
    }
  }
}
