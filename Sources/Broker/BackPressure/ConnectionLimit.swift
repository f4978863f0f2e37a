/// How many clients may be connected at once; 0 is no limit.
struct ConnectionLimit {
  /// All together (`brokerMaxConnections`).
  var total = 0
  /// Those of one machine (`brokerMaxConnectionsPerIp`).
  var perHost = 0

  /// Why a client of `host` is one too many; nil if it is not. `hosts` has that of every connection, its own among them.
  func refusal(of host: String, among hosts: [String]) -> String? {
    if total > 0, hosts.count > total { return "Reached the maximum number of connections (\(total))" }
    if perHost > 0, hosts.count(where: { $0 == host }) > perHost {
      return "Reached the maximum number of connections on address \(host) (\(perHost))"
    }
    return nil
  }
}
