import Inputs

/// Where a broker listens: `pulsar://host:port` or `pulsar+ssl://host:port`, with several hosts `pulsar://a:6650,b:6650`.
public struct ServiceAddress: Hashable, Sendable, CustomStringConvertible {
  /// One machine.
  public struct Host: Hashable, Sendable {
    /// Its name or address, without brackets.
    public var host: String
    /// TCP port.
    public var port: Int
  }

  /// Host name or address, without brackets.
  public var host: String
  /// TCP port.
  public var port: Int
  /// Whether the connection is TLS.
  public var isTLS: Bool
  /// Other hosts of the service, which are connected to in turn when the first one cannot be reached.
  public var others: [Host] = []

  /// If this is a proxy: host and port of the broker that it is to pass the connection on to.
  private(set) var proxied: String?

  /// This proxy as the way to a broker.
  package func leading(to broker: ServiceAddress) -> ServiceAddress {
    // A standalone broker leads to itself, which needs no second connection.
    if broker == self { return self }
    var way = self
    way.proxied = "\(HostText(host: broker.host, port: broker.port))"
    return way
  }

  /// An address from its parts.
  public init(host: String, port: Int, isTLS: Bool) {
    self.host = host
    self.port = port
    self.isTLS = isTLS
  }

  /// Parses a service URL; ports default to 6650 and 6651.
  /// - Throws: `PulsarClientError.invalidServiceURL`.
  public init(_ url: String) throws(PulsarClientError) {
    do throws(InputError) {
      self = try Self.read(url)
    } catch {
      throw .invalidServiceURL(url)
    }
  }

  static func read(_ url: String) throws(InputError) -> ServiceAddress {
    let read = try ServiceURLText.read(
      url, schemes: [.init("pulsar", port: 6650), .init("pulsar+ssl", port: 6651)])
    let hosts = read.endpoints.map { Host(host: $0.host, port: $0.port) }
    var address = ServiceAddress(host: hosts[0].host, port: hosts[0].port, isTLS: read.scheme == "pulsar+ssl")
    address.others = Array(hosts.dropFirst())
    return address
  }

  /// What is wrong with a URL that is none.
  static func problem(with url: String) -> String {
    do throws(InputError) {
      _ = try read(url)
      return "invalid service URL \(url.shown)"
    } catch {
      return error.description
    }
  }

  /// The service URL.
  public var description: String {
    let hosts = ([Host(host: host, port: port)] + others).map { "\(HostText(host: $0.host, port: $0.port))" }
    return "\(isTLS ? "pulsar+ssl" : "pulsar")://\(hosts.joined(separator: ","))"
  }
}
