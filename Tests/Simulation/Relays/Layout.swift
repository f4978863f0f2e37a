import Catalog

/// Which regions of a mesh with relays have direct links. The others stay connected without the last region.
enum Layout: String, CaseIterable {
  case full, hub, chain, ring

  /// The second region is the hub.
  func topology(of regions: [String]) -> RelayTopology {
    func isLinked(_ a: Int, _ b: Int) -> Bool {
      switch self {
      case .full: true
      case .hub: a == 1 || b == 1
      case .chain: abs(a - b) == 1
      case .ring: abs(a - b) == 1 || abs(a - b) == regions.count - 1
      }
    }
    let links = regions.indices.map { a in
      (regions[a], regions.indices.filter { $0 != a && isLinked(a, $0) }.map { regions[$0] })
    }
    return RelayTopology(links: Dictionary(uniqueKeysWithValues: links))
  }
}
