import Catalog
import EventLoops
import Inputs
import TopicLog
import Topics
import Transport

/// Where the broker listens, and the addresses that it gives to clients. Thread-safe.
public final class BrokerPorts: Sendable {
  /// Returns nil to refuse the connection.
  typealias Accept = @Sendable (Connection, _ isTLS: Bool, _ listener: String?) -> ClientSession?

  private struct Ports {
    var plain: Listener?
    var tls: Listener?
    /// By their index in `bindAddresses`.
    var more: [Int: Listener] = [:]
    var tlsContext: TLSContext?
  }

  /// The listener that `meridian join` selects.
  static let linkListener: String = "mesh"

  private let context: BrokerContext
  private let ports: NIOLockedValueBox<Ports> = NIOLockedValueBox(Ports())

  init(context: BrokerContext) {
    self.context = context
  }

  /// The plain port, once the broker has started.
  public var pulsarPort: Int? {
    ports.withLockedValue { $0.plain?.port } ?? Self.fixed(context.configuration.brokerServicePort)
  }

  /// The TLS port, once the broker has started.
  public var pulsarTLSPort: Int? {
    ports.withLockedValue { $0.tls?.port } ?? Self.fixed(context.configuration.brokerServicePortTLS)
  }

  /// A closed region advertises ports on which it does not listen yet.
  private static func fixed(_ port: Int?) -> Int? { port == 0 ? nil : port }

  /// Reads the TLS files again if they changed; new connections use the new ones. Returns whether they changed.
  public func reloadCertificates() throws -> Bool {
    guard let context = ports.withLockedValue({ $0.tlsContext }) else { return false }
    return try context.reloadIfChanged()
  }

  /// When the TLS port's certificate stops being valid; nil without such a port.
  public var certificateEnd: CertificateEnd? { ports.withLockedValue { $0.tlsContext }?.certificateEnd }

  /// Where clients reach this broker unless they name a listener.
  public var address: BrokerAddress { listeners.standard }

  package var listeners: BrokerListeners {
    let host = context.configuration.advertisedAddress
    let own = BrokerAddress(
      serviceURL: pulsarPort.map { "pulsar://\(HostText(host: host, port: $0))" } ?? "",
      serviceURLTLS: pulsarTLSPort.map { "pulsar+ssl://\(HostText(host: host, port: $0))" } ?? "",
      webServiceURL: context.configuration.webServiceURL, webServiceURLTLS: context.configuration.webServiceURLTLS)
    return BrokerListeners(
      own: own, advertised: context.configuration.advertisedListeners,
      internalName: context.configuration.internalListenerName)
  }

  /// Opens the ports that are not open yet.
  /// - Parameter onlyForLinks: leaves out the ports that links do not need. `AutoClusterFailover` takes a region for healthy as
  ///   soon as its port accepts a TCP connection.
  func startListening(onlyForLinks: Bool = false, _ accept: @escaping Accept) async throws {
    let open: Ports = ports.withLockedValue { $0 }
    let hasLinkPort: Bool = context.configuration.bindAddresses.contains { $0.isTLS && $0.name == Self.linkListener }
    func isWanted(isTLS: Bool, as name: String? = nil) -> Bool {
      !onlyForLinks || isTLS && (!hasLinkPort || name == Self.linkListener)
    }
    if let port = context.configuration.brokerServicePort, open.plain == nil, isWanted(isTLS: false) {
      let listener = try await listen(context.configuration.bindAddress, port, isTLS: false, accept: accept)
      ports.withLockedValue { $0.plain = listener }
    }
    if let port = context.configuration.brokerServicePortTLS, open.tls == nil, isWanted(isTLS: true) {
      let listener = try await listen(context.configuration.bindAddress, port, isTLS: true, accept: accept)
      ports.withLockedValue { $0.tls = listener }
    }
    for (index, address) in context.configuration.bindAddresses.enumerated()
    where open.more[index] == nil && isWanted(isTLS: address.isTLS, as: address.name) {
      let listener = try await listen(
        address.host, address.port, isTLS: address.isTLS, as: address.name, accept: accept)
      ports.withLockedValue { $0.more[index] = listener }
    }
  }

  func stopListening() async {
    for listener in ports.withLockedValue({ [$0.plain, $0.tls] + Array($0.more.values) }) {
      await listener?.close().settled()
    }
  }

  private func listen(_ host: String, _ port: Int, isTLS: Bool, as name: String? = nil, accept: @escaping Accept)
    async throws -> Listener
  {
    var options = Connection.Options()
    // A flooding socket must leave its loop to replication and other clients.
    options.hasCompetition = { [storage = context.loader.storage] in !storage.hasLonePublisher }
    options.arrivals = context.configuration.arrivals
    let tls = isTLS ? try tlsContext() : nil
    do {
      return try await Listener.bind(host: host, port: port, group: context.group, tls: tls, options: options) {
        accept($0, isTLS, name)
      }
    } catch {
      throw BrokerError(.conflict, "Failed to listen on \(host):\(port): \(ErrorText.describe(error))")
    }
  }

  private func tlsContext() throws -> TLSContext {
    if let context = ports.withLockedValue({ $0.tlsContext }) { return context }
    guard let tls = context.configuration.tls else {
      throw BrokerError.badRequest("A TLS port requires a certificate: configure tls")
    }
    do {
      let context = try TLSContext(tls, role: .server)
      ports.withLockedValue { $0.tlsContext = context }
      return context
    } catch {
      throw BrokerError.badRequest("Failed to load the TLS port's certificates: \(error)")
    }
  }
}
