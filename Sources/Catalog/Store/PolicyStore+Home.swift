extension PolicyStore {
  /// Stores a failover record if it is greater than the stored one. Returns the record that holds afterwards.
  ///
  /// - Parameter base: if given, nothing changes when the stored record is greater than this one.
  /// - Parameter isCopy: whether `next` was read from another region, and is not a step of a failover.
  /// - Parameter entry: what the caller knows about how the epoch of `next` begins, if this region is active in it.
  package func advanceHome(
    of namespace: NamespaceName, to next: NamespaceHome, basedOn base: NamespaceHome? = nil, isCopy: Bool = false,
    entry: EpochTrail.Entry? = nil
  )
    async throws -> (home: NamespaceHome, isChanged: Bool)
  {
    try next.validate()
    let known = try await policies(for: namespace)
    guard next > known.home ?? NamespaceHome() else { return (known.home ?? NamespaceHome(), false) }
    // A redirected producer would take its messages there.
    if let target = next.transition?.to ?? next.region, target != known.home?.region,
      cachedLimits(for: namespace).denied.union(known.residencyDeny).contains(target)
    {
      throw PolicyError(.preconditionFailed, "A residency rule keeps namespace \(namespace) out of region \(target)")
    }
    var isChanged = false
    let stored = try await updateNamespace(namespace) { policies in
      let present = policies.home ?? NamespaceHome()
      isChanged = present < next && !present.supersedes(base ?? present)
      guard isChanged else { return }
      policies.home = (isCopy ? next.copied(into: localCluster, over: present) : next).keepingSeries(of: present)
      // In the same write as the activation, so that no mark can come between the check and the new epoch.
      if next.region == localCluster, (next.epoch, next.sinceMs) != (present.epoch, present.sinceMs),
        let mark = policies.seriesMark(in: localCluster)
      {
        policies.home?.sharedIDs?.series = nil
        policies.home?.sharedIDs?.setback = RenumberingReason(mark)
      }
      if let home = policies.home, home.region == localCluster {
        // A region that copies its own activation has lost its data.
        let known: EpochTrail.Entry? = isCopy ? .forced : entry?.checked(for: home, policies.replicationQuorum)
        policies.epochTrail = EpochTrail.extending(
          policies.epochTrail, from: present, to: home, in: localCluster, entry: known)
      }
      // In the same write, so that no interrupted command can leave the order behind.
      if policies.refill?.purpose == .failover, next.transition?.to != present.transition?.to { policies.refill = nil }
      if next.region != localCluster, next.transition == nil { policies.clientMove = nil }
      if next.isActive(localCluster) { policies.migrated = false }
    }
    return (stored.home ?? NamespaceHome(), isChanged)
  }
}

extension EpochTrail.Entry {
  /// A collection finds everything that was confirmed only if a member of every quorum has survived. Nil leaves it to
  /// the record.
  fileprivate func checked(for home: NamespaceHome, _ quorum: ReplicationQuorum?) -> Self? {
    guard self == .collected else { return self }
    guard let lost = home.takeover?.regions, let quorum, quorum.maxLagMs == 0, lost.count < quorum.regions else {
      return nil
    }
    return self
  }
}
