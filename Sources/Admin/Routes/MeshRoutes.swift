import Catalog
import EventLoops
import MeshHealth

/// The health of the whole mesh as this broker knows it: `/meridian/v1/mesh`.
struct MeshRoutes {
  var services: AdminServices

  var mesh: any MeshReporting {
    get throws {
      guard let mesh = services.sources.mesh else {
        throw AdminFailure(503, "Region \(services.localCluster) is not running the replication service")
      }
      return mesh
    }
  }

  /// Shared, so that many callers cause few requests to the stores.
  func objectStoreChecks() -> CachedAnswer<[ObjectStoreCheck]> {
    CachedAnswer(on: services.loop, lifetime: .seconds(1), timeout: .seconds(10)) {
      [offload = services.sources.offload] in
      try await offload?.checkStores() ?? []
    }
  }

  func register(_ routes: inout RouteBuilder) {
    routes.get("/meridian/v1/mesh/reports", needs: .observe) { _ in try .json(await mesh.reports()) }
    routes.get("/meridian/v1/mesh/lag", needs: .observe) { request in
      let url = "\(request.isTLS ? "https" : "http")://\(request.headers["Host"] ?? services.brokerID())"
      let lag = MeshView(try await mesh.reports(), at: url).lag(
        asOfMs: WallClock.nowMs(), withSubscriptions: try request.flag("subs"))
      return try .json(LagDocument(lag: lag, verdict: lag.verdict()))
    }
    routes.post("/meridian/v1/mesh/accepted-losses", needs: .operate) { request in
      var loss = try request.json(AcceptedLoss.self, "accepted loss")
      guard NamespaceName.isValidPart(loss.origin.region), loss.throughMs >= 0 else {
        throw AdminFailure(
          400, "Invalid request to accept message loss: expected a region name and a throughMs of 0 or more")
      }
      (loss.acceptedAtMs, loss.acceptedBy) = (WallClock.nowMs(), request.principal.role?.text)
      try await mesh.accept(loss)
      var response = AdminResponse.noContent
      response.audited =
        "accepted message loss from region \(loss.origin.region), incarnation \(loss.origin.incarnation), "
        + "through \(loss.throughMs)"
      return response
    }
    routes.post("/meridian/v1/mesh/accepted-gaps", needs: .operate) { request in
      var gaps: AcceptedGaps = try request.json(AcceptedGaps.self, "accepted gaps")
      guard gaps.isValid, [gaps.origin.region, gaps.to].contains(services.localCluster) else {
        throw AdminFailure(
          400,
          "Invalid request to accept gaps: expected the gaps of a namespace on a link from or to \(services.localCluster)"
        )
      }
      gaps.acceptedBy = request.principal.role?.text
      try await mesh.accept(gaps)
      var response: AdminResponse = .noContent
      response.audited = "accepted \(gaps.summary)"
      return response
    }
    let stores: CachedAnswer<[ObjectStoreCheck]> = objectStoreChecks()
    routes.get("/meridian/v1/object-stores", needs: .observe) { _ in try .json(await stores.value()) }
    routes.get("/meridian/v1/brokers/:broker/check", needs: .observe) { request in
      let name = try request.parameter("broker")
      guard services.brokerNames.contains(name) else {
        throw AdminFailure(404, "Broker \(name) was not found in region \(services.localCluster)")
      }
      return try .json(await mesh.check(broker: name))
    }
  }
}
