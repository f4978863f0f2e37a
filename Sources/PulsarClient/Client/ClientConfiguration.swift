import EventLoops
import Transport

/// How a client connects.
public struct ClientConfiguration: Sendable {
  /// Certificates and rules for TLS.
  public var tls: TLSConfiguration?
  /// Authentication method and data, sent when connecting.
  public var authentication: (method: String, data: [UInt8])?
  /// In place of that, for tokens that expire: asked for each connection, and whenever a broker wants a fresh one.
  public var authenticationSupplier: AuthenticationSupplier?
  /// How long lookups and the opening of producers and consumers may take, tries included.
  public var operationTimeout: TimeAmount = .seconds(30)
  /// Time for each step of connecting.
  public var connectionTimeout: TimeAmount = .seconds(10)
  /// Pings go out at this interval.
  public var keepAliveInterval: TimeAmount = .seconds(30)
  /// Connections to each broker on each event loop.
  public var connectionsPerBroker = 1
  /// Which of the brokers' advertised listeners this client reaches; nil: that of the port in the service URL.
  public var listenerName: String?
  /// How long a region must be unreachable before a client with several regions changes to the next one.
  public var regionFailoverDelay: TimeAmount = .seconds(3)
  /// Pauses between tries.
  public var backoff = BackoffPolicy(initial: .milliseconds(100), maximum: .seconds(10))

  /// The defaults: no TLS, no authentication.
  public init() {}
}
