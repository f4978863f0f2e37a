import Commands
import Inputs

/// `tenant/namespace` on the command line.
package struct NamespaceArgument: InputArgument {
  let tenant: String
  let namespace: String

  package init(reading argument: String) throws(InputError) {
    try argument.checkVisible("namespace", write: "tenant/namespace")
    let parts = argument.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, parts.allSatisfy({ !$0.isEmpty }) else {
      throw InputError("invalid namespace name \(argument.shown)", write: "tenant/namespace")
    }
    tenant = parts[0]
    namespace = parts[1]
  }

  var path: String { "\(AdminSession.escape(tenant))/\(AdminSession.escape(namespace))" }
  package var name: String { "\(tenant)/\(namespace)" }
}

/// A topic on the command line: `persistent://tenant/namespace/topic`, `tenant/namespace/topic` or `topic`.
struct TopicArgument: InputArgument {
  private static let forms = "persistent://tenant/namespace/topic, tenant/namespace/topic or topic"

  let domain: String
  let tenant: String
  let namespace: String
  let topic: String

  init(reading argument: String) throws(InputError) {
    try argument.checkVisible("topic", write: Self.forms)
    var rest = argument[...]
    var domain: String?
    if let colon = argument.firstIndex(of: ":"), argument[colon...].hasPrefix("://"),
      !argument[..<colon].contains("/")
    {
      let typed = argument[..<colon].lowercased()
      guard ["persistent", "non-persistent"].contains(typed) else {
        throw InputError(
          "invalid topic name \(argument.shown): the domain must be persistent or non-persistent", write: Self.forms)
      }
      domain = typed
      rest = argument[colon...].dropFirst(3)
    }
    // Split by bytes: a combining mark would form one `Character` with the slash before it.
    let parts: [String] = rest.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard parts.count == 3 || parts.count == 1 && domain == nil, parts.allSatisfy({ !$0.isEmpty }) else {
      throw InputError("invalid topic name \(argument.shown)", write: Self.forms)
    }
    self.domain = domain ?? "persistent"
    (tenant, namespace, topic) =
      parts.count == 3 ? (parts[0], parts[1], parts[2]) : ("public", "default", parts[0])
  }

  /// Refuses what Pulsar's clients refuse. Such topics may be there, so other commands take them.
  func checkForClients() throws {
    guard !topic.contains("/") else {
      throw ValidationError("invalid topic name \(name.shown): the local name contains a slash; use \(Self.forms)")
    }
  }

  var path: String {
    "\(domain)/\(AdminSession.escape(tenant))/\(AdminSession.escape(namespace))/\(AdminSession.escape(topic))"
  }
  var name: String { "\(domain)://\(tenant)/\(namespace)/\(topic)" }
}

extension String {
  /// Refuses a name with a line end from a file, which nobody would see in a message. Brokers accept the control
  /// characters outside ASCII, so topics with those must stay reachable.
  fileprivate func checkVisible(_ what: String, write forms: String) throws(InputError) {
    guard !utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
      throw InputError("invalid \(what) name \(shown): it contains control characters", write: forms)
    }
  }
}
