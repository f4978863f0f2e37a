import Catalog

extension RelayTopology {
  /// Links each pair for which `isLinked` holds in both directions.
  package init(regions: [String], maxRetainedBytes: Int64? = nil, isLinked: (String, String) -> Bool) {
    var links: [String: [String]] = [:]
    for one in regions {
      links[one] = Set(regions).filter { $0 != one && isLinked(one, $0) && isLinked($0, one) }.sorted()
    }
    self.init(links: links, maxRetainedBytes: maxRetainedBytes)
  }

  package var regionNames: [String] { links.keys.sorted() }

  /// Each link once, such as `ap<->eu, ap<->us`.
  package var linkList: String {
    regionNames.flatMap { one in regionNames.filter { one < $0 && isLinked(one, $0) }.map { "\(one)<->\($0)" } }
      .joined(separator: ", ")
  }

  /// Two regions that no path connects; nil if there are none.
  package var disconnectedPair: (String, String)? {
    guard let first = regionNames.first else { return nil }
    let reached: RelayTopology = component(of: first)
    return regionNames.first { !reached.contains($0) }.map { (first, $0) }
  }

  /// The part that is connected to `region`.
  package func component(of region: String) -> RelayTopology {
    let reached: [String] = regionNames.filter { $0 == region || path(from: region, to: $0) { _ in true } != nil }
    return RelayTopology(regions: reached, maxRetainedBytes: maxRetainedBytes, isLinked: isLinked)
  }

  /// Whether two regions reach each other only through relays.
  package func separates(_ one: String, _ other: String) -> Bool {
    one != other && contains(one) && contains(other) && !isLinked(one, other)
  }
}

extension RegionChange {
  /// Sets a namespace's relay topology, or removes it.
  init(_ region: String, relay: RelayTopology?, of namespace: NamespaceName) throws {
    let path: String = AdminPath.namespace(namespace, "relay")
    if let relay {
      try self.init(region, "set the relay topology of \(namespace) to \(relay.linkList)", "POST", path, relay)
    } else {
      try self.init(region, "turned off relays for \(namespace)", "DELETE", path)
    }
  }
}

extension ClusterData {
  /// False for the record of a region that is known by name only, because relays lead to it.
  var isJoined: Bool { [brokerServiceUrl, brokerServiceUrlTls].contains { $0?.isEmpty == false } }
}
