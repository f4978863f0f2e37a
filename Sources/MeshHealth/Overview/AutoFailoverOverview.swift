/// The namespaces with automatic failover, in the console's overview and on a namespace's page.
package struct AutoFailoverOverview: Encodable {
  private static let listed: Int = 10

  let count: Int
  /// The most urgent ones.
  let namespaces: [AutoFailoverHealth]

  init?(_ all: [AutoFailoverHealth]) {
    guard !all.isEmpty else { return nil }
    (count, namespaces) = (all.count, Array(all.prefix(Self.listed)))
  }

  /// - Parameter voter: a region that must be a voter, because unrelated regions can have a namespace of the same name.
  package init?(of namespace: String, voter: String?, in members: [MeshView.Member]) {
    let all: [AutoFailoverHealth] = AutoFailoverHealth.all(in: members.filter(\.region.isCurrent).compactMap(\.status))
    self.init(
      all.filter { health in health.namespace == namespace && voter.map { health.voters.contains($0) } != false })
  }
}
