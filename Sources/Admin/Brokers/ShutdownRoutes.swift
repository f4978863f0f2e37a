import EventLoops
import Ownership
import Telemetry

/// `/admin/v2/brokers/shutdown`: stops a broker gracefully, as SIGTERM does.
struct ShutdownRoutes {
  var services: AdminServices
  var logger: Logger

  func register(_ routes: inout RouteBuilder) {
    routes.post("\(AdminRoutes.base)/brokers/shutdown", needs: .operate) { request in
      let rate: Int = try request.queryNumber("maxConcurrentUnloadPerSec") ?? 0
      if let redirect = try services.redirectToNamedBroker(request) { return redirect }
      if request.headers["X-Meridian-Proxy"] != nil, request.query["brokerId"] == nil, services.brokerNames.count > 1 {
        throw AdminFailure(
          412,
          "Through a proxy, this request would stop an arbitrary broker: specify brokerId, or call the broker directly")
      }
      guard let stop = services.sources.requestShutdown else {
        throw AdminFailure(412, "This broker is embedded in another program, which must stop it")
      }
      if rate > 0 { await moveBundles(perSecond: rate) }
      // The admin server answers its requests in flight before it stops.
      stop()
      return .noContent
    }
  }

  /// The shutdown itself moves all remaining bundles at once.
  private func moveBundles(perSecond rate: Int) async {
    guard let ownership = services.ownership, !ownership.others.isEmpty else { return }
    for (bundle, owner) in ownership.owners where owner == ownership.name {
      await logger.attempt("move \(bundle) before the shutdown") { try await ownership.unload(bundle, to: nil) }
      await pauseUnlessCancelled(for: .seconds(1) / rate)
    }
  }
}
