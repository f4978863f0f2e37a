import EventLoops
import Telemetry
import Transport

/// The admin API of a process that has bookies and no broker: BookKeeper's paths below `/api/v1`, `/heartbeat`, `/metrics`.
///
/// A process that has a broker too serves the same paths from its ``AdminServer`` (see ``AdminSources/storage``).
public final class BookieAdminServer: Sendable {
  private let listeners: [AdminListener]
  private let tlsContext: TLSContext?

  /// The port it listens on.
  public let port: Int
  /// The TLS port it listens on; nil: none.
  public let tlsPort: Int?
  /// Whether it answers nothing but `/metrics` and `/heartbeat`.
  public let isForMetrics: Bool

  private init(listeners: [AdminListener], tlsContext: TLSContext?, isForMetrics: Bool) {
    self.isForMetrics = isForMetrics
    self.listeners = listeners
    self.tlsContext = tlsContext
    port = listeners.first?.port ?? 0
    tlsPort = listeners.count > 1 ? listeners[1].port : nil
  }

  /// Binds and serves; of the configuration what is about brokers has no effect.
  /// - Parameters:
  ///   - metrics: more figures for `/metrics`.
  ///   - isForMetrics: whether nothing but `/metrics` and `/heartbeat` is answered.
  /// - Throws: what binding fails with (a port in use), or what reading the certificates fails with; nothing is left running.
  public static func start(
    configuration: AdminServerConfiguration, sources: BookieAdminSources,
    metrics: [@Sendable () async -> [MetricSample]] = [], isForMetrics: Bool = false, group: any EventLoopGroup,
    logger: Logger
  ) async throws -> BookieAdminServer {
    var routes = RouteBuilder()
    if isForMetrics {
      routes.get("/heartbeat", needs: .probe) { _ in .text("OK\n") }
    } else {
      BookieAdminRoutes(services: BookieAdminServices(sources: sources, logger: logger)).register(&routes)
    }
    let storage = StorageMetrics(sources, on: group.next())
    let scrape: RouteBuilder.Handler = { _ in
      var samples = await storage.samples() + Limit.samples()
      samples.append(MetricSample("meridian_illegal_events_total", Double(IllegalEvent.count), kind: .counter))
      for source in metrics { samples += await source() }
      return .text(PrometheusText.render(samples), contentType: PrometheusText.contentType)
    }
    routes.get("/metrics", needs: .scrape, scrape)
    // Neither port answers before the other listens, because an answer says that the bookie is ready.
    let opening: EventLoopPromise<RouteTable<Route>> = group.next().makePromise()
    let responder = AdminResponder(
      routes: LazyRoutes { opening.futureResult },
      doorkeeper: configuration.doorkeeper,
      maximumBodySize: configuration.maximumBodySize,
      logger: logger)
    var listeners: [AdminListener] = []
    var tlsContext: TLSContext?
    do {
      listeners.append(
        try await AdminListener.start(
          responder, configuration, port: configuration.port, tls: nil, group: group))
      if let tls = configuration.tls, let tlsPort = configuration.tlsPort {
        let context = try TLSContext(tls, role: .server)
        tlsContext = context
        listeners.append(
          try await AdminListener.start(
            responder, configuration, port: tlsPort, tls: context, group: group))
      }
    } catch {
      opening.fail(error)
      for listener in listeners { await listener.stop() }
      throw error
    }
    opening.succeed(routes.table)
    return BookieAdminServer(listeners: listeners, tlsContext: tlsContext, isForMetrics: isForMetrics)
  }

  /// Answers what is under way and stops; idle connections are closed.
  public func shutdown() async {
    for listener in listeners { await listener.stop() }
  }

  /// Reads the certificates again if their files changed; new connections use the new ones. Returns whether they did.
  public func reloadCertificates() throws -> Bool {
    try tlsContext?.reloadIfChanged() ?? false
  }
}
