/// Whether a rebuilt region is still closed to clients, and how far its refills are.
package struct RegionClosure: Codable, Hashable, Sendable {
  package var isClosed: Bool
  /// The namespaces whose refill has finished since the region started closed.
  package var refilled: [String]

  package init(isClosed: Bool, refilled: [String] = []) { (self.isClosed, self.refilled) = (isClosed, refilled) }

  /// The namespaces that `region` had before it was lost and has not got back, according to the other regions.
  package func missingNamespaces(of region: String, among states: [FailoverState]) -> [String] {
    let former: [FailoverState] = states.filter { state in
      // The standby of one-way replication knows its source only from the failover record.
      let recorded: [String] = [state.home.region].compactMap { $0 } + (state.home.takeover?.regions ?? [])
      return (state.destinations + recorded).contains(region)
    }
    return Set(former.map(\.namespace)).subtracting(refilled).sorted()
  }
}
