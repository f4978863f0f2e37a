import Inputs

/// The regions that relay a namespace's messages for each other, and the links between them. Every region has the same value.
public struct RelayTopology: Codable, Hashable, Sendable {
  /// The largest number of regions.
  public static let maximumRegions: Int = 16
  /// The default of ``maxRetainedBytes``: 1 GiB.
  public static let defaultRetainedBytes: Int64 = 1 << 30

  /// For each region, the regions that it has a direct link to. A link is listed at both of its ends.
  public var links: [String: [String]]
  /// How much of a topic a region keeps in case a direct link between two other regions fails; nil for the default.
  public var maxRetainedBytes: Int64?

  /// A topology of these links.
  public init(links: [String: [String]], maxRetainedBytes: Int64? = nil) {
    self.links = links.mapValues { $0.sorted() }
    self.maxRetainedBytes = maxRetainedBytes
  }

  /// Whether `region` takes part.
  public func contains(_ region: String) -> Bool { links[region] != nil }

  /// Whether two regions have a direct link.
  public func isLinked(_ a: String, _ b: String) -> Bool { links[a]?.contains(b) == true }

  /// The relays on a shortest path, in order; empty for a direct link, and nil if there is no path.
  public func path(from source: String, to destination: String, through mayRelay: (String) -> Bool) -> [String]? {
    var seen: Set<String> = [source]
    var paths: [[String]] = [[]]
    while !paths.isEmpty {
      let path: [String] = paths.removeFirst()
      let last: String = path.last ?? source
      if isLinked(last, destination) { return path }
      for next in links[last] ?? [] where mayRelay(next) && seen.insert(next).inserted { paths.append(path + [next]) }
    }
    return nil
  }
}

extension RelayTopology: SelfChecking {
  package func check() throws(PolicyError) {
    func invalid(_ why: String) -> PolicyError { PolicyError(.preconditionFailed, "Invalid relay topology: \(why)") }
    guard (2...Self.maximumRegions).contains(links.count) else {
      throw invalid("expected 2 to \(Self.maximumRegions) regions, but there are \(links.count)")
    }
    guard maxRetainedBytes ?? 0 >= 0 else { throw invalid("maxRetainedBytes must not be negative") }
    let regions: [String] = links.keys.sorted()
    for region in regions {
      let peers: [String] = links[region] ?? []
      guard (1...255).contains(region.utf8.count) else { throw invalid("a region's name must have 1 to 255 bytes") }
      guard Set(peers + [region]).count == peers.count + 1 else {
        throw invalid("\(region.shown) lists itself, or lists a region twice")
      }
      if let peer = peers.first(where: { !isLinked($0, region) }) {
        throw invalid("\(region.shown) lists \(peer.shown), but \(peer.shown) does not list \(region.shown)")
      }
    }
    for region in regions.dropFirst() where path(from: regions[0], to: region, through: { _ in true }) == nil {
      throw invalid("there is no path between \(regions[0].shown) and \(region.shown)")
    }
  }
}
