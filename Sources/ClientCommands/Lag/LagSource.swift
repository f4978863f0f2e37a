import Catalog
import Commands
import MeshHealth

/// Collects the lag for `meridian lag`, narrowed to the selected link and namespace.
struct LagSource {
  private let mesh: MeshClient
  private let collector: LagCollector
  private let memory: LagMemoryFile
  private let link: (from: String, to: String)?
  private let namespace: String?
  private let withSubscriptions: Bool
  private let data: String?

  init(_ options: MeshOptions, timeout: Duration, link: String?, namespace: String?, withSubscriptions: Bool = false)
    throws
  {
    self.link = try link.map { text in
      let ends = text.split(separator: ":").map(String.init)
      guard ends.count == 2 else { throw ValidationError("invalid --link: expected from:to, such as us:eu") }
      return (from: ends[0], to: ends[1])
    }
    (self.namespace, self.withSubscriptions, data) = (namespace, withSubscriptions, options.localMesh.data)
    mesh = MeshClient(try options.regions(), timeout: timeout)
    memory = LagMemoryFile(data: options.data, explicit: options.isExplicit)
    collector = mesh.collector(memory: memory.load())
  }

  /// - Parameter isWaiting: whether a link that does not exist yet counts as unknown instead of as an error.
  func collect(isWaiting: Bool, awaitsBacklogs: Bool = false) async throws -> MeshLag {
    var lag = await collector.collect(
      withSubscriptions: withSubscriptions, awaitsBacklogs: awaitsBacklogs, nowMs: Clock.nowMs)
    lag.selectors = RegionSelectors(mesh.regions, data: data, in: lag)
    memory.save(await collector.memory)
    var narrowed = lag.filtered(link: link, namespace: namespace)
    guard let link, narrowed.links.isEmpty, lag.regions.allSatisfy(\.isCurrent) else { return narrowed }
    guard isWaiting else {
      let known = lag.links.map { "\($0.from):\($0.lag.to)" }.joined(separator: ", ")
      throw CommandFailure("there is no link \(link.from):\(link.to); known links: \(known.isEmpty ? "none" : known)")
    }
    narrowed.regions = []
    return narrowed
  }

  /// Throws if every region that answered says that the selected namespace does not exist.
  func requireNamespace(in lag: MeshLag) async throws {
    guard let namespace else { return }
    let urls = lag.regions.filter { $0.answered && $0.wasAsked }.map(\.adminUrl)
    let asked = mesh.regions.indices.filter { urls.contains(mesh.regions[$0].adminURL) }
    guard !asked.isEmpty else { return }
    if let name = try? NamespaceName(namespace) {
      for index in asked where await mesh.hasNamespace(name, at: index) { return }
    }
    throw CommandFailure("none of the responding regions has the namespace \(namespace); expected tenant/namespace")
  }

  func trend(interval: Duration) -> LiveTrend { LiveTrend(mesh, interval: interval) }

  func close() { mesh.close() }
}
