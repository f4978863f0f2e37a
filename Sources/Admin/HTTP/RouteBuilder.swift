import Catalog
import Access
import HTTP

/// Collects routes with their handlers.
struct RouteBuilder {
  typealias Handler = AdminResponder.Handler

  typealias Redirect = @Sendable (AdminRequest) async throws -> AdminResponse?
  typealias Warnings = @Sendable (AdminRequest) async throws -> [String]

  var table = RouteTable<Route>()
  private var redirect: Redirect?
  private var warnings: Warnings?

  /// The responses of the routes that `register` adds get a Warning header for each text that `warnings` returns.
  mutating func warning(_ warnings: @escaping Warnings, _ register: (inout RouteBuilder) -> Void) {
    self.warnings = warnings
    register(&self)
    self.warnings = nil
  }

  /// The routes that `register` adds are answered by their handlers only if `redirect` does not send the caller elsewhere.
  mutating func atOwner(_ redirect: @escaping Redirect, _ register: (inout RouteBuilder) -> Void) {
    self.redirect = redirect
    register(&self)
    self.redirect = nil
  }

  private mutating func add(
    _ method: String, _ path: String, _ action: Permission.Action, admitsReplicators: Bool = false,
    _ handler: @escaping Handler
  ) {
    let route = Route(method: method, pattern: path, action: action, admitsReplicators: admitsReplicators) {
      [redirect, warnings] request in
      if let elsewhere = try await redirect?(request) { return elsewhere }
      var response: AdminResponse = try await handler(request)
      for text in try await warnings?(request) ?? [] {
        response.headers.append(("Warning", HTTPFieldText.warning(text)))
      }
      return response
    }
    table.add(method, path, route)
  }

  mutating func get(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    add("GET", path, action, handler)
  }
  mutating func put(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    add("PUT", path, action, handler)
  }
  mutating func post(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    add("POST", path, action, handler)
  }
  mutating func delete(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    add("DELETE", path, action, handler)
  }

  /// Adds a PUT for tenant admins and for replicators. Its handler must limit a caller with ``AdminRequest/replicatorOf``.
  mutating func creation(_ path: String, _ handler: @escaping Handler) {
    add("PUT", path, .administer, admitsReplicators: true, handler)
  }

  /// Adds a route whose handler reads `bodyStream`, so that the limit on the size of bodies does not apply.
  mutating func streaming(
    _ method: String, _ path: String, needs action: Permission.Action, _ handler: @escaping Handler
  ) {
    table.add(method, path, Route(method: method, pattern: path, action: action, streamsBody: true, handler: handler))
  }

  /// Pulsar sets some policies with POST and some with PUT; both are taken everywhere.
  mutating func set(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    post(path, needs: action, handler)
    put(path, needs: action, handler)
  }
}

/// What answers a call, and what the caller must be allowed to do.
struct Route: Sendable {
  let method: String
  let pattern: String
  let action: Permission.Action
  var streamsBody: Bool = false
  var admitsReplicators: Bool = false
  let handler: AdminResponder.Handler

  /// The action, on what the path names.
  func permission(_ parameters: [String: String]) -> Permission {
    var permission = Permission(action)
    (permission.tenant, permission.subscription) = (parameters["tenant"], parameters["subscription"])
    // Nothing is granted on a malformed name; whoever may ask all the same hears from the handler what is wrong with it.
    guard
      let namespace = try? NamespaceName(tenant: parameters["tenant"] ?? "", localName: parameters["namespace"] ?? "")
    else { return permission }
    let isPersistent = !pattern.utf8.split(separator: UInt8(ascii: "/")).contains {
      $0.elementsEqual("non-persistent".utf8)
    }
    let domain: TopicDomain = isPersistent ? .persistent : .nonPersistent
    permission.namespace = namespace
    permission.topic = parameters["topic"].flatMap {
      // As above.
      try? TopicName(domain: domain, namespace: namespace, localName: $0)
    }
    // Every authenticated client finds the transaction coordinators, whatever its grants.
    let findsBroker: Bool =
      pattern.hasSuffix(":topic/partitions") || pattern.hasPrefix("/lookup/") && pattern.hasSuffix(":topic")
    if action == .lookUp, findsBroker, permission.topic?.isCoordinatorAssignment == true { return Permission(.probe) }
    return permission
  }
}
