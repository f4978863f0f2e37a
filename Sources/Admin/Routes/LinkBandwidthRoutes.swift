import Catalog

/// The bandwidth limit of the link to a cluster.
struct LinkBandwidthRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let policies: PolicyStore = services.policies
    let path: String = AdminRoutes.base + "/clusters/:cluster/replicationBandwidth"
    routes.get(path, needs: .observe) { request in
      guard let limit = try await policies.bandwidthLimit(to: request.parameter("cluster")) else { return .noContent }
      return try .json(limit)
    }
    routes.set(path, needs: .operate) { request in
      let limit: BandwidthLimit = try request.json(BandwidthLimit.self, "bandwidth limit")
      try await policies.setBandwidthLimit(limit, to: request.parameter("cluster"))
      var answer: AdminResponse = .noContent
      answer.audited = "\(limit.bytesPerSecond)"
      return answer
    }
    routes.delete(path, needs: .operate) { request in
      try await policies.setBandwidthLimit(nil, to: request.parameter("cluster"))
      return .noContent
    }
  }
}
