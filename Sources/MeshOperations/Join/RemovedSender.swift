import Catalog

/// A region that still replicates a namespace to regions that have removed it, as after `leave --force`. What operators have
/// done to its subscriptions since then waits to be sent.
struct RemovedSender: Equatable {
  let region: String
  let namespace: NamespaceName
  let destinations: [String]

  var problem: String {
    "\(region) still replicates \(namespace) to \(destinations.joined(separator: ", ")), where it is not accepted. "
      + "A subscription that was deleted, reset or skipped in \(region) meanwhile changes in every region"
  }

  var remedy: String {
    "If there was such a change, recreate that subscription or undo the change with `meridian topics reset-cursor` "
      + "before its messages expire."
  }

  /// Whether a region with these records refuses a sender, and not only by a fault in its links.
  /// - Parameter needsAdmission: false if it accepts every region that has its CA.
  static func isRefused(
    _ sender: String, in namespace: NamespaceName, _ policies: NamespacePolicies, peer: PeerRegion?,
    needsAdmission: Bool
  ) -> Bool {
    guard needsAdmission || peer?.authorities.isEmpty == false else { return false }
    let actions: [String] = policies.authPolicies?.namespaceAuth[sender] ?? []
    if policies.replicationClusters.contains(sender) || actions.contains("produce") { return false }
    return policies.relay?.contains(sender) != true && peer?.namespaces.contains("\(namespace)") != true
  }

  static func all(among regions: [JoiningRegion], in namespace: NamespaceName) -> [RemovedSender] {
    regions.compactMap { (sender: JoiningRegion) -> RemovedSender? in
      let listed: [String] = sender.namespaces[namespace]?.replicationClusters ?? []
      let refusing: [JoiningRegion] = regions.filter { (other: JoiningRegion) -> Bool in
        guard other.name != sender.name, listed.contains(other.name), let policies = other.namespaces[namespace],
          let trusted = other.trust?.trusted, let inUse = sender.trust?.inUse
        else { return false }
        let hasOwnCA: Bool = !inUse.isEmpty && !inUse.contains(where: trusted.contains)
        return isRefused(
          sender.name, in: namespace, policies, peer: other.peers[sender.name],
          needsAdmission: other.authentication.needsGrants || hasOwnCA)
      }
      return refusing.isEmpty
        ? nil : RemovedSender(region: sender.name, namespace: namespace, destinations: refusing.map(\.name))
    }
  }
}
