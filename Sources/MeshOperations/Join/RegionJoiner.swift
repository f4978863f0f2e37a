import AdminClient
import Catalog
import EventLoops
import Failover
import Inputs
import MeshHealth
import Statistics
import Transport

/// Reads the regions that are to be joined, and tests their links, through their admin APIs.
struct RegionJoiner: Sendable {
  struct Direction: Hashable, Sendable {
    let from: String
    let to: String
  }

  /// Time for a change to reach all brokers of a region.
  private static let propagationTime: Duration = .seconds(3)
  /// Time for a link to connect once nothing prevents it.
  private static let connectionTime: Duration = .seconds(10)

  /// The links to test; nil for all.
  var directions: Set<Direction>?

  private let regions: [RegionClient]
  private let namespaces: [NamespaceName]
  private let relay: RelayTopology?

  /// - Parameter relay: the namespaces' relay topology. Pairs that it does not link are neither joined nor tested.
  init(regions: [RegionClient], namespaces: [NamespaceName], relay: RelayTopology? = nil) {
    (self.regions, self.namespaces, self.relay) = (regions, namespaces, relay)
  }

  /// Changes nothing.
  /// - Parameter linkURLs: by cluster name, the addresses at which other regions reach these regions.
  /// - Parameter admitsWitnesses: false if every member must be able to store the namespaces.
  func plan(listener: String?, linkURLs: [String: String], admitsWitnesses: Bool = false) async throws -> JoinPlan {
    var known: [JoiningRegion] = []
    for region in regions {
      known.append(try await read(region, listener: listener))
      known[known.count - 1].linkURL = linkURLs[region.name]
    }
    for namespace in namespaces { try await readHomes(of: namespace, into: &known) }
    if !admitsWitnesses { try Self.requireNoWitness(among: known) }
    var plan: JoinPlan = try JoinPlan(known, namespaces: namespaces, relay: relay)
    plan.add(revocations: try await RevocationCopies.changes(among: regions))
    for namespace in namespaces { plan.warnings += try await removedSenders(among: known, in: namespace) }
    return plan
  }

  /// Plans only what two regions lack, because the flags that they were joined with are unknown. An existing address changes
  /// only if its link fails and its record specifies a listener.
  static func planRepair(between first: RegionClient, and second: RegionClient, for namespace: NamespaceName)
    async throws
    -> JoinPlan
  {
    let pair: [RegionClient] = [first, second]
    // Each region's record of the other one, and whether it can connect with it.
    var (records, works): ([ClusterData?], [Bool]) = ([nil, nil], [false, false])
    for (own, other) in [(0, 1), (1, 0)] {
      let record: ClusterData? = try await pair[own].find(AdminPath.pulsar(["clusters", pair[other].name]))
      guard record?.hasNoAddress == false else { continue }
      records[own] = record
      works[own] = try await faults(from: pair[own], to: pair[other].name, namespaces: []).isEmpty
    }
    var advertised: [String] = []
    for region in pair { advertised.append(try await region.settings()["advertisedListeners"] ?? "") }
    // `join --listener` applies to both directions, so the remaining record stands in for a lost one.
    func listener(of index: Int) -> String? {
      guard let name = (records[1 - index] ?? records[index])?.listenerName else { return nil }
      return ListText.read(advertised[index]).contains { $0.hasPrefix("\(name):") }
        ? name : nil
    }
    var known: [JoiningRegion] = []
    for (own, other) in [(0, 1), (1, 0)] {
      known.append(
        try await RegionJoiner(regions: pair, namespaces: [namespace]).read(pair[own], listener: listener(of: own)))
      guard records[own] != nil, works[own] || listener(of: other) == nil else { continue }
      known[own].preserved = works[own] && works[other] ? .addressesAndTrust : .addresses
    }
    try requireNoWitness(among: known)
    return try JoinPlan(known, namespaces: [namespace])
  }

  private func readHomes(of namespace: NamespaceName, into known: inout [JoiningRegion]) async throws {
    let current: [Int] = known.indices.filter { known[$0].trust != nil && !known[$0].isWitness }
    for index in current where known[index].namespaces[namespace] != nil {
      let state: FailoverState? = try await regions[index].find(AdminPath.failover(namespace))
      known[index].homes[namespace] = state?.home
    }
    guard known.contains(where: { $0.homes[namespace]?.region != nil }) else { return }
    let rule: String = NamespaceSetting.enforcedDeny
    for index in current where known[index].homes[namespace]?.region == nil {
      for path in [AdminPath.pulsar(["tenants", namespace.tenant, rule]), AdminPath.namespace(namespace, rule)] {
        let denied: [String]? = try await regions[index].find(path)
        known[index].enforcedDeny[namespace, default: []] += denied ?? []
      }
    }
  }

  /// A warning, because a refusal would also keep the sender's backlog from its destinations.
  private func removedSenders(among members: [JoiningRegion], in namespace: NamespaceName) async throws -> [Finding] {
    var warnings: [Finding] = []
    for sender in RemovedSender.all(among: members, in: namespace) {
      for region in regions where sender.destinations.contains(region.name) {
        // A rebuilt region has forgotten the sender too, but has no subscription to lose.
        let topics: [String]? = try await region.find(AdminPath.namespace(namespace, "topics"))
        guard topics?.isEmpty == false else { continue }
        warnings.append(Finding(.operation, .warning, "\(sender.problem). \(sender.remedy)"))
        break
      }
    }
    return warnings
  }

  private static func requireNoWitness(among members: [JoiningRegion]) throws(MeshError) {
    guard let witness = members.first(where: \.isWitness) else { return }
    throw MeshError("\(witness.name) is a witness, which stores no messages; list only regions. Nothing was changed.")
  }

  /// Has each region connect to each other one. Regions of an earlier release cannot do that and are skipped.
  /// - Parameter withNamespaces: whether access to the namespaces is tested too.
  /// - Returns: one line for each failure.
  func checkLinks(withNamespaces: Bool) async throws -> [String] {
    let names = withNamespaces ? namespaces.map(\.description) : []
    return try await untilNone(within: Self.propagationTime) { region, other in
      try await Self.faults(from: region, to: other, namespaces: names)
    }
  }

  static func faults(from region: RegionClient, to other: String, namespaces: [String]) async throws -> [String] {
    let peers: [String: PeerRegion]? = try await region.find(AdminPath.meridian(["peers"]))
    guard peers != nil else { return [] }
    let answer = try await region.send(
      RegionChange(region.name, "", "POST", AdminPath.meridian(["peers", other, "check"]), namespaces))
    return try PolicyJSON.decode([LinkFault].self, from: answer, what: "answer").map(\.description)
  }

  /// Waits until the links that the namespaces need are connected.
  /// - Returns: one line for each link that is not.
  func awaitLinks() async throws -> [String] {
    try await untilNone(within: Self.connectionTime) { region, other in
      // Apache Pulsar does not report its links.
      guard let report: LagReport = try await region.find(AdminPath.meridian(["lag"])) else { return [] }
      guard let link = report.links.first(where: { $0.to == other }) else { return ["the link has not started"] }
      return link.connected || link.isIndirect == true && relay == nil
        ? [] : [link.reason.isEmpty ? link.state.rawValue : link.reason]
    }
  }

  /// A sentence for each namespace whose relay topology does not use a link between these regions.
  func relayNotes() async -> [String] {
    var notes: Set<String> = []
    for region in regions {
      for state in (try? await region.ownStatus())?.namespaces ?? [] {
        guard let relay = state.relay, regions.contains(where: { relay.paths[$0.name] != nil }) else { continue }
        notes.insert(
          "\(state.namespace) still uses relays between these regions. To use the direct link, run: meridian replication "
            + "enable \(state.namespace) --regions \((relay.others + [region.name]).sorted().joined(separator: ","))")
      }
    }
    return notes.sorted()
  }

  /// The regions that keep nothing of a namespace.
  func retentionNotices() async -> [RetentionNotice] {
    var notices: [RetentionNotice] = []
    for namespace in namespaces {
      for region in regions {
        let notice = await RetentionNotice.check(namespace: "\(namespace)", region: region.name, client: region.client)
        if let notice { notices.append(notice) }
      }
    }
    return notices
  }

  /// Asks for the faults of all directions in parallel, until there are none or the time is over.
  private func untilNone(
    within time: Duration, _ faults: @escaping @Sendable (RegionClient, String) async throws -> [String]
  ) async throws -> [String] {
    let deadline: NIODeadline = .now() + TimeAmount(time)
    return try await withThrowingTaskGroup(of: [String].self) { group in
      for region in regions {
        for other in regions.map(\.name) where other != region.name && relay?.separates(region.name, other) != true {
          guard directions?.contains(Direction(from: region.name, to: other)) != false else { continue }
          group.addTask {
            var found = try await faults(region, other)
            while !found.isEmpty, .now() < deadline {
              try await pause(for: .milliseconds(250))
              found = try await faults(region, other)
            }
            return found.map { "\(region.name) cannot reach \(other): \($0)" }
          }
        }
      }
      return try await group.reduce([], +).sorted()
    }
  }

  func read(_ region: RegionClient, listener: String?) async throws -> JoiningRegion {
    let settings: [String: String] = try await region.settings()
    var found = JoiningRegion(
      name: region.name,
      adminURL: try ServiceURLText.read(
        region.endpoint.adminURL, schemes: [.init("http", port: 80), .init("https", port: 443)]),
      own: try await region.get(AdminPath.pulsar(["clusters", region.name])))
    if let chain = settings["tlsCertificateFilePath"], let key = settings["tlsKeyFilePath"],
      let trusted = settings["tlsTrustCertsFilePath"], !chain.isEmpty, !key.isEmpty, !trusted.isEmpty
    {
      found.certificates = .init(chain: chain, key: key, trusted: trusted)
    }
    found.authentication = .init(settings)
    found.trust = try await region.find(AdminPath.meridian(["trust"]))
    if let offered = found.trust?.authorities {
      // The fingerprints that the operator compares must be those of the certificates that are stored.
      found.trust?.authorities = try offered.map { try AuthorityCertificate(pem: $0.pem) }.map {
        RegionAuthority(pem: $0.pem, fingerprint: $0.fingerprint, subject: $0.subject, expiresAtMs: $0.expiresAtMs)
      }
      found.peers = try await region.get(AdminPath.meridian(["peers"]))
      found.witnesses = try await region.find(AdminPath.meridian(["witnesses"]))
    }
    struct Member: Decodable { var address: BrokerAddress? }
    let listeners = ListText.read(settings["advertisedListeners"] ?? "")
    found.listener = listener ?? (listeners.contains { $0.hasPrefix("mesh:") } ? "mesh" : nil)
    let members: [Member]? = try await region.find(
      AdminPath.meridian(["brokers"]), query: ["listenerName": found.listener ?? ""])
    found.brokers = members?.compactMap(\.address) ?? []
    for other in regions where other.name != region.name {
      found.clusters[other.name] = try await region.find(AdminPath.pulsar(["clusters", other.name]))
    }
    for namespace in namespaces {
      found.tenants[namespace.tenant] = try await region.find(AdminPath.pulsar(["tenants", namespace.tenant]))
      found.namespaces[namespace] = try await region.find(AdminPath.namespace(namespace))
      found.topicPolicies[namespace] = try await region.find(AdminPath.topicPolicies(namespace))
    }
    return found
  }
}
