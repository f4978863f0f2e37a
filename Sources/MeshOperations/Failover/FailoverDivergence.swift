import Catalog
import EventLoops
import Failover
import LogModel

/// What the last forced failover of a namespace left behind: what `meridian failover divergence --json` prints.
package struct FailoverDivergence: Encodable, Sendable {
  package struct Region: Encodable, Sendable {
    package let name: String
    package var topics: [TopicDivergence]?
    /// Why its topics are unknown.
    package var problem: String?
  }

  package let namespace: NamespaceName
  package let active: String?
  /// Nil if the last failover left nothing behind.
  package var lateMessages: NamespaceHome.LateMessages?
  package private(set) var regions: [Region] = []

  /// - Parameter onProgress: gets a lost region, and the number of its topics that have been checked.
  package init(
    of namespace: NamespaceName, in mesh: FailoverMesh,
    onProgress: @escaping @Sendable (String, Int) -> Void = { _, _ in }
  ) async throws {
    let survey = try await mesh.survey(of: namespace)
    let home = survey.home
    (self.namespace, active, lateMessages) = (namespace, home.region, home.takeover?.lateMessages)
    guard let active, let takeover = home.takeover else {
      // A region that does not answer may have taken over.
      regions = survey.unreachable.sorted { $0.key < $1.key }.map { Region(name: $0.key, problem: $0.value) }
      return
    }
    let successor: RegionClient = try mesh.region(active).client
    for name in takeover.regions {
      do {
        let region = try mesh.region(name).client
        try await fence(region, home)
        var scan: DivergenceScan = DivergenceScan(
          namespace, epoch: home.epoch, active: successor, lost: region, lister: region)
        scan.onProgress = { onProgress(name, $0) }
        let topics: [TopicDivergence] =
          if let found = try await scan.run() { found } else { try await listAtOnce(in: region, cutBy: successor) }
        let listed = topics.filter { $0.messages > 0 || $0.isTrimmed }.sorted { $0.topic < $1.topic }
        regions.append(Region(name: name, topics: listed))
      } catch {
        regions.append(Region(name: name, problem: "\(error)"))
      }
    }
  }

  /// Reads the entries page by page, in the order in which each topic stored them.
  package func read(
    in mesh: FailoverMesh, _ take: (_ region: String, _ topic: String, [DivergencePage.Entry]) throws -> Void
  ) async throws {
    for region in regions {
      for topic in region.topics ?? [] {
        var next: Position? = topic.cut
        while let after = next {
          let page: DivergencePage = try await mesh.region(region.name).client.get(
            AdminPath.failover(namespace, "divergence", "entries"), query: ["topic": topic.topic, "after": "\(after)"])
          try take(region.name, topic.topic, page.entries)
          next = page.next
          if let next, next <= after { throw MeshError("\(region.name) repeated a page of \(topic.topic)") }
        }
      }
    }
  }

  /// For a release that cannot answer in batches.
  private func listAtOnce(in region: RegionClient, cutBy active: RegionClient) async throws -> [TopicDivergence] {
    let cuts: [FailoverCut] = try await active.get(AdminPath.failover(namespace, "cuts"))
    return try await region.post(AdminPath.failover(namespace, "divergence"), cuts)
  }

  /// A region that is still cut off from the others has not heard of the failover, and its divergence would keep growing.
  private func fence(_ region: RegionClient, _ home: NamespaceHome) async throws {
    let deadline = NIODeadline.now() + .seconds(10)
    while let reason = try await region.settle(home, of: namespace).pending.first {
      guard .now() < deadline else { throw MeshError("\(region.name) is not fenced yet: \(reason)") }
      try await pause(for: .milliseconds(100))
    }
  }
}
