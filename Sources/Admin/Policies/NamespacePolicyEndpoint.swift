import Catalog

/// A policy of ``PolicyTable`` as REST shows it below a namespace.
struct NamespacePolicyEndpoint: Sendable {
  static let all = PolicyTable.all.compactMap { NamespacePolicyEndpoint($0) }

  let path: String
  let facts: PolicyFacts
  /// The answer to GET: JSON, or no content when nothing is set.
  let get: @Sendable (NamespacePolicies, _ cluster: String) throws -> AdminResponse
  /// Applies a body.
  let set: @Sendable (inout NamespacePolicies, AdminRequest, _ cluster: String) throws -> Void
  /// Back to "not set".
  let clear: @Sendable (inout NamespacePolicies, _ cluster: String) -> Void

  private init?(_ field: some PolicyDeclaration) {
    guard let path = field.facts.namespace?.path else { return nil }
    self.path = path
    facts = field.facts
    get = { policies, cluster in try .optional(policies[field, in: cluster] ?? field.shownIfUnset) }
    set = { policies, request, cluster in policies[field, in: cluster] = try request.value(of: field, path) }
    clear = { policies, cluster in policies[field, in: cluster] = nil }
  }
}

extension AdminRequest {
  /// The body as a policy's value. Pulsar's tools send some strings without quotes.
  func value<Value: Codable>(_ type: Value.Type, _ what: String) throws -> Value {
    do {
      return try json(type, what)
    } catch let error as PolicyError {
      if type == String.self, !isBodyEmpty, body.first != UInt8(ascii: "{"), body.first != UInt8(ascii: "["),
        let text = String(validating: body, as: UTF8.self) as? Value
      {
        return text
      }
      throw error
    }
  }

  /// The body as a value that the route of a policy takes.
  func value<Field: PolicyDeclaration>(of field: Field, _ what: String) throws -> Field.Value {
    let value = try value(Field.Value.self, what)
    try field.routeCheck?(value)
    return value
  }
}
