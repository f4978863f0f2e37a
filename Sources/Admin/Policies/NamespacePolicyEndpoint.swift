import Catalog

/// A policy of ``PolicyTable`` as REST shows it below a namespace.
struct NamespacePolicyEndpoint: Sendable {
  static let all = PolicyTable.all.compactMap { NamespacePolicyEndpoint($0) }

  let path: String
  let facts: PolicyFacts
  /// The answer to GET: JSON, or no content when nothing is set.
  let get: @Sendable (NamespacePolicies, PolicyDefaults, _ cluster: String) throws -> AdminResponse
  /// Applies a body.
  let set: @Sendable (inout NamespacePolicies, AdminRequest, _ cluster: String) throws -> Void
  /// Back to "not set".
  let clear: @Sendable (inout NamespacePolicies, _ cluster: String) -> Void

  private init?(_ field: some PolicyDeclaration) {
    guard let place = field.facts.namespace, let path = place.path else { return nil }
    self.path = path
    facts = field.facts
    get = { policies, defaults, cluster in
      let unset = field.facts.answer == .brokerDefault ? defaults[field] : field.shownIfUnset
      guard let value = policies[field, in: cluster] ?? unset else { return .noContent }
      if field.facts.answer == .unquoted, let text = value as? String { return .text(text) }
      return try .json(value)
    }
    set = { policies, request, cluster in policies[field, in: cluster] = try request.value(of: field, at: place) }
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

  /// The body as a value that the route of a policy takes; nil if the request removes the policy.
  func value<Field: PolicyDeclaration>(of field: Field, at place: PolicyFacts.Place) throws -> Field.Value? {
    var request: AdminRequest = self
    switch place.nullBody {
    case .removes where isBodyEmpty: return nil
    case .enables where isBodyEmpty: request.body = Array("true".utf8)
    case .setsZero where isBodyNull: request.body = Array("0".utf8)
    default: break
    }
    let value = try request.value(Field.Value.self, place.syncName)
    try field.routeCheck?(value)
    return value
  }
}
