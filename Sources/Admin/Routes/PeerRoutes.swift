import Access
import Catalog
import Inputs

/// What the admin API needs to show and change the regions that this one is joined with.
package struct PeerSources: Sendable {
  let store: PeerStore
  let trust: @Sendable () async throws -> RegionTrust
  let check: @Sendable (String, [NamespaceName]) async -> [LinkFault]

  /// - Parameters:
  ///   - trust: reads this region's own CAs.
  ///   - check: tests the connection to a region and its access to namespaces.
  package init(
    store: PeerStore, trust: @escaping @Sendable () async throws -> RegionTrust,
    check: @escaping @Sendable (String, [NamespaceName]) async -> [LinkFault]
  ) {
    (self.store, self.trust, self.check) = (store, trust, check)
  }
}

/// The routes of `meridian join` and `meridian leave`: `/meridian/v1/{trust,peers,topic-policies,witness,witnesses}`.
struct PeerRoutes {
  var services: AdminServices

  private var sources: PeerSources {
    get throws {
      guard let peers = services.sources.peers else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return peers
    }
  }

  func register(_ routes: inout RouteBuilder) {
    let one = "/meridian/v1/peers/:region"
    routes.get("/meridian/v1/trust", needs: .operate) { _ in try .json(await sources.trust()) }
    routes.get("/meridian/v1/peers", needs: .operate) { _ in
      try await sources.store.load()
      return try .json(sources.store.all)
    }
    routes.put(one, needs: .operate) { request in
      var peer = try request.json(PeerRegion.self, "peer region")
      peer.authorities = try RegionAuthority.parse(peer.authorities.map(\.pem))
      peer.namespaces = try peer.namespaces.map { try NamespaceName($0).description }
      let region = try request.parameter("region")
      _ = try await services.policies.cluster(region)
      let keepsNamespaces: Bool = try request.flag("keepNamespaces")
      try await sources.store.update(region) { [peer] present in
        guard keepsNamespaces, let present else { return peer }
        let listed: Set<String> = Set(peer.namespaces)
        var merged: PeerRegion = peer
        merged.namespaces += present.namespaces.filter { !listed.contains($0) }
        return merged
      }
      var response = AdminResponse.noContent
      response.audited = peer.authorities.map(\.fingerprint).joined(separator: ",")
      return response
    }
    routes.delete(one, needs: .operate) { request in
      let region = try request.parameter("region")
      try await sources.store.update(region) { present in
        guard present != nil else { throw PolicyError(.notFound, "Peer region does not exist: \(region)") }
        return nil
      }
      return .noContent
    }
    routes.post("\(one)/check", needs: .operate) { request in
      let names = request.isBodyEmpty ? [] : try request.json([String].self, "list of namespaces")
      let (region, namespaces) = (try request.parameter("region"), try names.map { try NamespaceName($0) })
      _ = try await services.policies.cluster(region)
      return try .json(await sources.check(region, namespaces))
    }
    registerTopicPolicies(&routes)
    registerWitnesses(&routes)
  }

  private func registerWitnesses(_ routes: inout RouteBuilder) {
    let (policies, name): (PolicyStore, String) = (services.policies, services.localCluster)
    routes.get("/meridian/v1/witness", needs: .observe) { _ in
      guard policies.isWitness(name) else { throw PolicyError(.notFound, "\(name) is a region, not a witness") }
      return try .json(["name": name])
    }
    routes.get("/meridian/v1/witnesses", needs: .observe) { _ in try .json(policies.witnesses()) }
    routes.put("/meridian/v1/witnesses/:cluster", needs: .operate) { request in
      try await policies.markWitness(request.parameter("cluster"))
      return .noContent
    }
  }

  /// All topic policies of a namespace in one call, including those of topics that do not exist yet.
  private func registerTopicPolicies(_ routes: inout RouteBuilder) {
    let (path, policies) = ("/meridian/v1/topic-policies/:tenant/:namespace", services.policies)
    routes.get(path, needs: .operate) { request in
      let namespace = try request.namespace
      _ = try await policies.policies(for: namespace)
      return try .json(
        policies.topicPolicyEntries(in: namespace).map { (entry: TopicPolicyEntry) -> TopicPolicyEntry in
          var shown: TopicPolicyEntry = entry
          (shown.local, shown.global) = (entry.local.hidingSecrets, entry.global.hidingSecrets)
          return shown
        })
    }
    routes.put(path, needs: .operate) { request in
      for (topic, entry) in try Self.topicPolicies(in: request) {
        try await policies.replaceGlobalPolicies(of: topic, with: entry.global)
      }
      return .noContent
    }
    routes.post(path, needs: .operate) { request in
      let isGlobal: Bool = try request.flag("global", default: false)
      let entries: [(TopicName, TopicPolicies)] = try Self.topicPolicies(in: request).map { topic, entry in
        (topic, isGlobal ? entry.global : entry.local.withoutRegional)
      }
      if isGlobal {
        // The lowest stamp, so that whatever a link brings replaces the copy.
        let stamp: PolicyStamp = PolicyStamp(timeMs: 0, region: "")
        for (topic, copy) in entries {
          try await policies.take(GlobalTopicPolicies(topic: "\(topic)", policies: copy, stamp: stamp), on: topic)
        }
        return .noContent
      }
      for (topic, copy) in entries { try await policies.updateTopicPolicies(topic) { $0 = $0.merged(over: copy) } }
      return .noContent
    }
  }

  private static func topicPolicies(in request: AdminRequest) throws -> [(TopicName, TopicPolicyEntry)] {
    let namespace = try request.namespace
    return try request.json([TopicPolicyEntry].self, "list of topic policies").map { entry in
      let topic = try TopicName(entry.topic).requiringWhole()
      guard topic.namespace == namespace else {
        throw PolicyError(.badRequest, "Topic \(entry.topic.shown) is not in namespace \(namespace)")
      }
      return (topic, entry)
    }
  }
}
