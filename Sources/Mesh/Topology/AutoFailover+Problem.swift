extension Topology.AutoFailover {
  /// What the file lacks for it, with the remedy; it completes a sentence about the key. Nil if nothing.
  func problem(of namespace: Topology.Namespace, in topology: Topology) -> String? {
    guard isEnabled else { return nil }
    let regions: [String] = Set(namespace.regions).sorted()
    guard regions.count == 3 || regions.count == 2 && topology.witness != nil else {
      return
        "needs three regions, or two regions and a witness, but namespace `\(namespace.name)` has \(regions.count); "
        + (regions.count == 2 ? "add `witness: NAME` at the top level" : "change its `regions`")
    }
    for source in regions {
      for target in regions where target != source {
        if topology.link(source, target) == nil {
          return "needs a link between \(source) and \(target), because they vote together; add it to `links`"
        }
        if !namespace.flows(from: source, to: target) {
          return "needs replication in every direction, but \(target) receives nothing; remove `sendTo`"
        }
      }
    }
    if case .required(let quorum)? = namespace.replicationQuorum, quorum.maxLagMs == 0 { return nil }
    guard !allowsLoss else { return nil }
    return "can lose acknowledged messages of namespace `\(namespace.name)`; set `replicationQuorum: 2` without "
      + "`maxLag`, or write `autoFailover: { allowLoss: true }`"
  }
}
