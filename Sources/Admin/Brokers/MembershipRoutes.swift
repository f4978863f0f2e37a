import Broker
import Catalog
import MetadataStore
import Ownership

/// Which brokers the region has, what each owns, and draining them.
struct MembershipRoutes {
  private struct Owned: Encodable {
    var broker_assignment = "shared"
    var is_controlled = false
    var is_active = true
  }

  private struct Member: Encodable {
    var name: String
    /// `serving`, `draining`, `drained` or `stopping`.
    var state = "serving"
    var isLeader = true
    var bundles: Int
    var address: BrokerAddress?
    var failureDomain: String?
    var load: LoadReport?
    /// The settings that must be the same on all brokers; nil for an earlier release.
    var settings: [String: String]?
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base = "\(AdminRoutes.base)/brokers"
    routes.get(base, needs: .observe) { _ in try .json(services.brokerNames) }
    routes.get("\(base)/:cluster", needs: .observe) { request in
      let cluster = try request.parameter("cluster")
      _ = try await services.policies.cluster(cluster)
      return try .json(cluster == services.localCluster ? services.brokerNames : [])
    }
    routes.get("\(base)/:cluster/:broker/ownedNamespaces", needs: .observe) { request in
      let broker = try request.parameter("broker")
      guard services.brokerNames.contains(broker) else { throw BundleOwnership.unknown(broker) }
      return try .json(
        services.owners.filter { $0.broker == broker }.reduce(into: [String: Owned]()) {
          $0[$1.bundle.description] = Owned()
        })
    }
    routes.get("\(base)/leaderBroker", needs: .observe) { _ in
      let leader = services.ownership?.watch.map.leader
      guard leader != nil || services.ownership == nil else {
        throw AdminFailure(404, "Leader election is in progress: try again")
      }
      let name = leader?.broker ?? services.brokerID()
      let address = (leader?.listeners ?? services.sources.member?.ports.listeners)?.standard
      let url = [address?.webServiceURL, address?.webServiceURLTLS].compactMap { $0 }.first { !$0.isEmpty }
      return try .json(["brokerId": name, "serviceUrl": url ?? "http://\(name)"])
    }
    routes.get("/meridian/v1/brokers", needs: .observe) {
      try .json(await members(listener: services.listener(of: $0)))
    }
    routes.get("/meridian/v1/bundles", needs: .observe) { _ in
      try .json(services.owners.reduce(into: [String: String]()) { $0[$1.bundle.description] = $1.broker ?? "" })
    }
    routes.put("/meridian/v1/brokers/:broker/drain", needs: .operate) { request in
      try await ownership.drain(request.parameter("broker"))
      return .noContent
    }
    routes.delete("/meridian/v1/brokers/:broker/drain", needs: .operate) { request in
      try await ownership.undrain(request.parameter("broker"))
      return .noContent
    }
    if let report = services.sources.bandwidthReport {
      routes.get(PeerPaths.bandwidth, needs: .observe) { _ in try .json(report()) }
    }
    guard let member = services.sources.member, member.ownership != nil, let lag = services.sources.lagPart else {
      return
    }
    routes.get(PeerPaths.lag, needs: .observe) { _ in try .json(try await lag()) }
    routes.post(PeerPaths.request, needs: .operate) { request in
      let answer = try await member.responder.answer(request.json(BrokerRequest.self, WireText.brokerRequest.rawValue))
      return AdminResponse(status: 200, contentType: "application/json", body: answer)
    }
  }

  private var ownership: BundleOwnership {
    get throws {
      guard let ownership = services.ownership else {
        throw AdminFailure(409, "A standalone region has no other broker to move its topics to")
      }
      return ownership
    }
  }

  private func members(listener: String?) async throws -> [Member] {
    let owners = services.owners
    guard let ownership = services.ownership else {
      return [
        Member(
          name: services.brokerID(), bundles: owners.count,
          address: try services.sources.member?.ports.listeners.address(for: listener))
      ]
    }
    let loads = try await ownership.loads()
    let map: RegionMap = ownership.watch.map
    let settings = try await RegionKeys.publishedSettings(in: services.metadata)
    return try map.brokers.map { session in
      let name = session.broker
      var member = Member(
        name: name, isLeader: map.leader == session, bundles: owners.count { $0.broker == name },
        address: try session.listeners.address(for: listener), failureDomain: map.rules.domain(of: name),
        load: loads[name], settings: settings[name])
      if map.rules.draining.contains(name) { member.state = member.bundles > 0 ? "draining" : "drained" }
      if session.isLeaving { member.state = "stopping" }
      return member
    }
  }
}
