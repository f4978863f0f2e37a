import Catalog
import Console
import EventLoops
import MetadataStore
import Telemetry
import Transport

/// The admin REST API (`/admin/v2`, `/lookup/v2`), metrics and Meridian's own reports, on a plain and optionally a TLS port.
public final class AdminServer: Sendable {
  private let listeners: [AdminListener]
  private let tlsContext: TLSContext?
  private let logger: Logger
  let routes: LazyRoutes

  /// The plaintext port it listens on; 0: none.
  public let port: Int
  /// The TLS port it listens on; nil: none.
  public let tlsPort: Int?

  private init(
    routes: LazyRoutes, listeners: [AdminListener], tlsContext: TLSContext?, logger: Logger
  ) {
    self.listeners = listeners
    self.tlsContext = tlsContext
    self.logger = logger
    self.routes = routes
    port = listeners.dropLast(tlsContext == nil ? 0 : 1).first?.port ?? 0
    tlsPort = tlsContext == nil ? nil : listeners.last?.port
  }

  /// Binds and serves.
  /// - Parameter opening: when requests begin to be answered, if that is later than the port is bound.
  /// - Throws: what binding fails with (a port in use), or what reading the certificates fails with; nothing is left running.
  public static func start(
    configuration: AdminServerConfiguration, broker: any BrokerAdministration, policies: PolicyStore,
    metadata: any MetadataStore, sources: AdminSources = AdminSources(), opening: EventLoopFuture<Void>? = nil,
    group: any EventLoopGroup, logger: Logger
  ) async throws -> AdminServer {
    let brokerID = NIOLockedValueBox(configuration.brokerID ?? "\(configuration.host):\(configuration.port)")
    let services = AdminServices(
      broker: broker, policies: policies, metadata: metadata, sources: sources, initialConfiguration: configuration,
      startedAtMs: WallClock.nowMs(), loop: group.next(), brokerID: { brokerID.withLockedValue { $0 } })
    let routes = LazyRoutes {
      (opening ?? services.loop.makeSucceededFuture(())).flatMap {
        NIOThreadPool.singleton.runIfActive(eventLoop: services.loop) { AdminRoutes.table(services, logger: logger) }
      }
    }
    let responder = AdminResponder(
      routes: routes, doorkeeper: configuration.doorkeeper, policies: policies,
      maximumBodySize: configuration.maximumBodySize, logger: logger,
      console: ConsoleSite(disabledBy: configuration.consoleEnabled ? nil : "the broker setting consoleEnabled=false"),
      closedRefusal: { [gate = sources.member?.clientGate] in gate?.isClosed == true ? gate?.refusal : nil })
    var listeners: [AdminListener] = []
    var tlsContext: TLSContext?
    do {
      if configuration.servesPlaintext {
        listeners.append(
          try await AdminListener.start(responder, configuration, port: configuration.port, tls: nil, group: group))
      }
      if configuration.brokerID == nil, let port = listeners.first?.port {
        brokerID.withLockedValue { $0 = "\(configuration.host):\(port)" }
      }
      if let tls = configuration.tls, let tlsPort = configuration.tlsPort {
        let context = try TLSContext(tls, role: .server)
        tlsContext = context
        listeners.append(
          try await AdminListener.start(
            responder, configuration, port: tlsPort, tls: context, group: group))
      }
    } catch {
      for listener in listeners { await listener.stop() }
      throw error
    }
    return AdminServer(routes: responder.routes, listeners: listeners, tlsContext: tlsContext, logger: logger)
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
