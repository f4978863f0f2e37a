import Broker
import Catalog
import Credentials
import FailoverService

/// `/admin/v2/clusters`
struct ClusterRoutes {
  private static var secrets: [WritableKeyPath<ClusterData, String?>] {
    [
      \.authenticationParameters, \.brokerClientTlsKeyStorePassword, \.brokerClientTlsTrustStorePassword,
      \.brokerClientSslFactoryPluginParams, \.brokerClientTlsFactoryConfig,
    ]
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let policies = services.policies
    let base = AdminRoutes.base + "/clusters"
    LinkBandwidthRoutes(services: services).register(&routes)
    routes.get(base, needs: .enter) { _ in try .json(policies.clusters()) }
    routes.get("\(base)/:cluster", needs: .operate) { request in
      var data = try await policies.cluster(try request.parameter("cluster"))
      for secret in Self.secrets { data[keyPath: secret] = data[keyPath: secret].map(SecretSource.shown) }
      return try .json(data)
    }
    routes.put("\(base)/:cluster", needs: .operate) { request in
      let data: ClusterData = try request.json(ClusterData.self, "cluster data")
      try await policies.createCluster(try request.parameter("cluster"), data)
      return services.stored(lacking: MissingFeature.requested(by: data))
    }
    routes.post("\(base)/:cluster", needs: .operate) { request in
      let data = try request.json(ClusterData.self, "cluster data")
      let name: String = try request.parameter("cluster")
      try await services.sources.peers?.store.load()
      let isJoined: Bool = services.sources.peers?.store.all[name] != nil
      var warnings: [String] = []
      try await policies.updateCluster(name) { present in
        let before = exchange(&present, with: data)
        // A record that was read, changed and written back keeps its secrets.
        for secret in Self.secrets where data[keyPath: secret] == SecretSource.hidden {
          present[keyPath: secret] = before[keyPath: secret]
        }
        // Peers have an endpoint of their own.
        present.peerClusterNames = data.peerClusterNames ?? before.peerClusterNames
        if isJoined { warnings = try present.keepTLS(of: before, region: name) }
      }
      return services.stored(
        lacking: MissingFeature.requested(by: data), warning: warnings.isEmpty ? nil : warnings.joined(separator: "; "))
    }
    routes.delete("\(base)/:cluster", needs: .operate) { request in
      try await policies.deleteCluster(try request.parameter("cluster"))
      return .noContent
    }
    routes.get("\(base)/:cluster/peers", needs: .operate) { request in
      try .optional(await policies.cluster(try request.parameter("cluster")).peerClusterNames)
    }
    routes.post("\(base)/:cluster/peers", needs: .operate) { request in
      let peers = request.isBodyEmpty ? [] : try request.json([String].self, "list of peers")
      try await policies.setPeers(of: try request.parameter("cluster"), peers)
      return services.stored(lacking: peers.isEmpty ? [] : [.peerClusters])
    }
    routes.get("\(base)/:cluster/migrate", needs: .operate) { request in
      let data = try await policies.cluster(try request.parameter("cluster"))
      return try .json(ClusterMigration(migrated: data.migrated ?? false, migratedClusterUrl: data.migratedClusterUrl))
    }
    routes.post("\(base)/:cluster/migrate", needs: .operate) { request in
      let migrated = try request.flag("migrated")
      let url = request.isBodyEmpty ? nil : try request.json(ClusterUrl.self, "cluster addresses")
      if let broker = services.sources.member, try request.parameter("cluster") == services.localCluster {
        let staying = try await PulsarMigration(broker: broker, reports: services.sources.mesh).setClusterMigrated(
          migrated, to: url)
        return .noContent(
          warning: staying == 0 ? nil : "Namespaces that are not replicated to the new cluster stay here: \(staying)")
      }
      try await policies.updateCluster(try request.parameter("cluster")) { data in
        data.migrated = migrated
        data.migratedClusterUrl = url
      }
      return .noContent
    }
  }

  private struct ClusterMigration: Encodable {
    var migrated: Bool
    var migratedClusterUrl: ClusterUrl?
  }
}
