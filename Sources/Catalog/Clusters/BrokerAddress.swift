/// Where the owner of a topic is reached.
public struct BrokerAddress: Codable, Hashable, Sendable {
  /// `pulsar://host:port`; empty if the owner has no plain port.
  public var serviceURL: String
  /// `pulsar+ssl://host:port`; empty if the owner has no TLS port.
  public var serviceURLTLS: String
  /// `http://host:port` of the admin API; empty if unknown.
  public var webServiceURL: String
  /// The same over TLS; empty if there is none.
  public var webServiceURLTLS: String

  /// An address of its four parts.
  public init(serviceURL: String, serviceURLTLS: String, webServiceURL: String, webServiceURLTLS: String) {
    self.serviceURL = serviceURL
    self.serviceURLTLS = serviceURLTLS
    self.webServiceURL = webServiceURL
    self.webServiceURLTLS = webServiceURLTLS
  }
}
