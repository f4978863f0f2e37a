/// The address of a service as people type it: `pulsar://a:6650,b:6650`, `http://[::1]:8080`. Several hosts are one service,
/// and each may repeat the scheme; spaces and line ends do not count, nor does a slash at the end.
public struct ServiceURLText: Hashable, Sendable {
  /// A scheme that is taken, and the port of a host that names none.
  public struct Scheme: Hashable, Sendable {
    /// In small letters, without `://`.
    public var name: String
    /// The port.
    public var port: Int

    /// A scheme with its port.
    public init(_ name: String, port: Int) {
      self.name = name
      self.port = port
    }
  }

  /// One host, whose port is known.
  public struct Endpoint: Hashable, Sendable {
    /// The name or the address, without brackets.
    public var host: String
    /// The port.
    public var port: Int
  }

  /// The scheme, as it is among those that are taken.
  public var scheme: String
  /// The hosts in the order in which they are tried; at least one.
  public var endpoints: [Endpoint]

  /// Reads an address.
  /// - Throws: what is wrong with it.
  public static func read(_ text: String, schemes: [Scheme]) throws(InputError) -> ServiceURLText {
    var forms: String { schemes.map { "\($0.name)://host:\($0.port)" }.joined(separator: " or ") }
    // The other errors quote the text, and would show the password.
    guard !text.contains("@") else {
      throw InputError("the URL must not contain a user name or password", write: forms)
    }
    var found: Scheme?
    var endpoints: [Endpoint] = []
    for part in ListText.read(text) {
      var rest = part[...]
      if let (name, behind) = schemeAndRest(part) {
        guard let known = schemes.first(where: { $0.name == name.lowercased() }) else {
          throw InputError("\(text.shown) has the unsupported scheme \(name.shown)", write: forms)
        }
        guard found == nil || found == known else {
          throw InputError("\(text.shown) mixes different schemes", write: forms)
        }
        found = known
        rest = behind
      }
      guard let scheme = found else { throw InputError("\(text.shown) has no scheme", write: forms) }
      while rest.last == "/" { rest.removeLast() }
      let host: HostText
      do throws(InputError) {
        host = try HostText.read(rest)
      } catch {
        throw InputError("\(text.shown): \(error.problem)", write: forms)
      }
      endpoints.append(Endpoint(host: host.host, port: host.port ?? scheme.port))
    }
    guard let scheme = found else { throw InputError("the address is empty", write: forms) }
    return ServiceURLText(scheme: scheme.name, endpoints: endpoints)
  }

  private static func schemeAndRest(_ text: String) -> (scheme: Substring, rest: Substring)? {
    guard let colon = text.firstIndex(of: ":"), text[colon...].hasPrefix("://") else { return nil }
    return (text[..<colon], text[colon...].dropFirst(3))
  }
}
