import Access
/// Collects routes with their handlers.
struct RouteBuilder {
  typealias Handler = AdminResponder.Handler

  var table = RouteTable<Route>()

  mutating func get(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    table.add("GET", path, Route(action: action, handler: handler))
  }
  mutating func put(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    table.add("PUT", path, Route(action: action, handler: handler))
  }
  mutating func post(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    table.add("POST", path, Route(action: action, handler: handler))
  }
  mutating func delete(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    table.add("DELETE", path, Route(action: action, handler: handler))
  }

  /// Pulsar sets some policies with POST and some with PUT; both are taken everywhere.
  mutating func set(_ path: String, needs action: Permission.Action, _ handler: @escaping Handler) {
    post(path, needs: action, handler)
    put(path, needs: action, handler)
  }
}

/// What answers a call, and what the caller must be allowed to do.
struct Route: Sendable {
  let action: Permission.Action
  let handler: AdminResponder.Handler

  /// The action, on what the path names.
  func permission(_ parameters: [String: String]) -> Permission {
    Permission(action, path: ["tenant", "namespace", "topic", "subscription"].compactMap { parameters[$0] })
  }
}
