/// One process of a region of a local mesh. Its ports follow from the region's.
struct RegionPart: Sendable {
  enum Role: String, CaseIterable {
    case broker, bookie, etcd, standalone, witness

    /// Of a process, by its ``RegionPart/name``.
    init(of name: String) { self = Self.allCases.first { name.contains(".\($0)-") } ?? .standalone }
  }

  let region: Topology.Region
  let role: Role
  /// From 1 on.
  var number = 1

  /// `us`, or `us.broker-2`: no region has a dot in its name.
  var name: String { role == .standalone ? region.name : "\(region.name).\(role)-\(number)" }

  /// What progress and errors call it.
  var label: String { role == .witness ? "witness \(region.name)" : "region \(name)" }

  /// Whether it has the ports of a broker.
  var servesClients: Bool { role == .standalone || role == .broker || role == .witness }

  /// For its own protocol.
  var port: Int { servesClients ? region.pulsarPort + offset : region.adminPort + offset }
  var tlsPort: Int { region.pulsarTLSPort + offset }
  /// The admin API, or etcd's port for its peers.
  var httpPort: Int { servesClients ? region.adminPort + offset : port + 1 }

  private var offset: Int {
    switch role {
    case .standalone, .broker, .witness: 10 * (number - 1)
    case .etcd: 100
    case .bookie: 100 + 2 * number
    }
  }

  /// With the key of the topology file that decides each.
  var ports: [(key: String, port: Int)] {
    servesClients
      ? [("pulsar", port), ("pulsarTls", tlsPort), ("admin", httpPort)] : [("admin", port), ("admin", httpPort)]
  }
}

extension Topology.Region {
  /// In the order of their start.
  var parts: [RegionPart] {
    if isWitness { return [RegionPart(region: self, role: .witness)] }
    let counts: [(RegionPart.Role, Int)] =
      brokers == 0 ? [(.standalone, 1)] : [(.etcd, 1), (.bookie, bookies), (.broker, brokers)]
    return counts.flatMap { role, count in (1...count).map { RegionPart(region: self, role: role, number: $0) } }
  }

  var servers: [RegionPart] { parts.filter(\.servesClients) }

  /// With all its brokers, so that any of them may be away.
  func url(_ scheme: String, _ port: (RegionPart) -> Int?) -> String {
    "\(scheme)://" + servers.compactMap(port).map { "127.0.0.1:\($0)" }.joined(separator: ",")
  }
}
