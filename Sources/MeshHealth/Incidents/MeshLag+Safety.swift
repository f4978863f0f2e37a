extension MeshLag {
  /// In alphabetical order.
  var replicatedNamespaces: [String] { Set(routes.map(\.namespace) + namespaces.map(\.lag.namespace)).sorted() }

  /// The regions that send or receive a namespace.
  func holders(of namespace: String) -> [String] {
    let routed: [String] = routes.filter { $0.namespace == namespace }.flatMap { [$0.from, $0.to] }
    return Set(routed + namespaces.filter { $0.lag.namespace == namespace }.flatMap { [$0.from, $0.lag.to] }).sorted()
  }

  /// Whether the link from a running region to this one is down.
  func isCutOff(_ region: String) -> Bool {
    links.contains { $0.isCurrent && $0.lag.to == region && $0.lag.state == .down }
  }

  /// The namespaces of which no region's loss would lose an acknowledged message: a synchronous quorum is in force, loss is not
  /// allowed, and a standby is eligible.
  /// - Parameter complete: the regions whose current reports cover all their topics.
  func findProtected(complete: Set<String>) -> Set<String> {
    let current: Set<String> = Set(regions.filter(\.isCurrent).map(\.name))
    let synchronous: Set<[String]> = Set(
      quorums.filter { $0.quorum.topicsNotInForce == 0 && $0.quorum.state.maxLagMs == 0 && complete.contains($0.from) }
        .map { [$0.from, $0.quorum.namespace] })
    var excluded: Set<String> = Set(copies.map(\.namespace.description) + losses.map(\.namespace))
    excluded.formUnion(notices.map(\.namespace) + withheld.map(\.namespace))
    for election in autoFailover {
      let isSafe: Bool =
        election.promisesEveryMessage && synchronous.contains([election.activeRegion, election.namespace])
        // An active region that is cut off may have continued alone since its last report.
        && !election.silentVoters.contains(election.activeRegion)
        && !election.voters.contains { unrecoverableLedgers[$0] != nil }
        && !current.subtracting(election.silentVoters).isDisjoint(with: election.eligibleStandbys)
      if !isSafe { excluded.insert(election.namespace) }
    }
    return Set(autoFailover.map(\.namespace)).subtracting(excluded)
  }

  /// Whether that is so for everything that is replicated.
  var isProtected: Bool {
    !protected.isEmpty && protected.isSuperset(of: replicatedNamespaces)
      && regions.allSatisfy { $0.isCurrent && $0.isTruncated != true }
  }

  var safetySentence: String? {
    let names: [String] = replicatedNamespaces.filter(protected.contains)
    return names.isEmpty ? nil : "No acknowledged message of \(Humanize.namespaces(names)) is at risk."
  }
}
