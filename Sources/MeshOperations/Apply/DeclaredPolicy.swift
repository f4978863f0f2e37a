import Bytes
import Catalog
import Inputs
import JSONCoding

/// A policy of ``PolicyTable`` as a mesh file sets it. Its values have one form, so equal meanings compare equal.
package struct DeclaredPolicy: Sendable {
  /// Commands set these as steps of a procedure, and relays follow from the links.
  private static let procedural: [String?] = [
    PolicyTable.shared.migrated.facts, PolicyTable.shared.refill.facts, PolicyTable.shared.relay.facts,
    PolicyTable.shared.properties.facts,
  ].map(\.namespace?.path)

  /// The policies of namespaces that have a route of their own, in the order of the table.
  package static let all: [DeclaredPolicy] = PolicyTable.all.compactMap { field in
    let isAllowList: Bool = field.facts.namespace?.key == PolicyTable.shared.allowedClusters.facts.namespace?.key
    guard let route = isAllowList ? NamespaceSetting.allowed : field.facts.namespace?.path, !procedural.contains(route)
    else { return nil }
    return DeclaredPolicy(field, route: route, isForTopics: false)
  }

  /// The policies of topics, apart from backlog quotas, which are set by type.
  package static let ofTopics: [DeclaredPolicy] = PolicyTable.all.compactMap { field in
    guard let place = field.facts.topic, place.path != nil || place.key == NamespaceSetting.subscriptionRates,
      !field.facts.isSyncedByElement
    else { return nil }
    return DeclaredPolicy(field, route: place.syncName, isForTopics: true)
  }

  /// The last part of its route.
  package let key: String
  package let facts: PolicyFacts
  package let valueType: any PolicyValue.Type
  /// Checks a value as the server would. The result is `null` if the value means that the policy is not set.
  package let canonical: @Sendable (JSONValue) throws -> JSONValue
  let path: [String]
  let read: @Sendable (NamespacePolicies, _ cluster: String) throws -> JSONValue?
  let readTopic: @Sendable (TopicPolicies) throws -> JSONValue?
  /// What the admin API shows while it is not set.
  let shownIfUnset: JSONValue?

  private init<Field: PolicyDeclaration>(_ field: Field, route: String, isForTopics: Bool) {
    path = route.split(separator: "/").map(String.init)
    (key, facts, valueType) = (path.last ?? route, field.facts, Field.Value.self)
    // Even an empty value of a topic overrides what it would inherit.
    let unset: Field.Value? = isForTopics ? nil : NamespacePolicies()[field, in: ""]
    shownIfUnset = field.shownIfUnset.flatMap { try? Self.json($0) }
    read = { policies, cluster in try policies[field, in: cluster].flatMap { $0 == unset ? nil : try Self.json($0) } }
    readTopic = { try $0[field].map { try Self.json($0) } }
    canonical = { given in
      let value: Field.Value = try Self.decode(Field.Value.self, given)
      try field.check?(value)
      try field.routeCheck?(value)
      return value == unset ? .null : try Self.json(value)
    }
  }

  package static func named(_ key: String) -> DeclaredPolicy? { all.first { $0.key == key } }

  /// Unlike the admin API, it refuses an unknown field: in a file, that is a typing error.
  package static func decode<Value: Codable>(_ type: Value.Type, _ given: JSONValue) throws -> Value {
    let value: Value = try PolicyJSON.decode(type, from: PolicyJSON.encode(given), what: "value")
    if case .object(let fields) = given, let known = fieldNames(of: value),
      let unknown = fields.keys.sorted().first(where: { !known.contains($0) })
    {
      let hint: String = Spelling.word(like: unknown, in: known).map { " (did you mean \($0.shown)?)" } ?? ""
      throw InputError("unknown field \(unknown.shown)\(hint)", write: known.joined(separator: ", "))
    }
    return value
  }

  /// Lists of words are sets in every policy, and fields that exist only for old clients are left out.
  package static func json(_ value: some Encodable) throws -> JSONValue {
    if let words = value as? [String] { return .array(words.distinctNames.map(JSONValue.string)) }
    let json: JSONValue = try PolicyJSON.decode(JSONValue.self, from: PolicyJSON.encode(value), what: "value")
    guard case .object(let fields) = json else { return json }
    let known: [String]? = fieldNames(of: value)
    let kept: [(String, JSONValue)] = fields.map { ($0.key, $0.value) }
    return .object(NameMap(kept.filter { $1 != .null && known?.contains($0) != false }))
  }

  private static func fieldNames(of value: Any) -> [String]? {
    // Its properties have other names than its fields, and brokers choose its series.
    if value is BackupPolicy {
      return ["to", "endpoint", "bucketRegion", "credentialsFile", "keyFile", "keepMs", "maxBacklogBytes", "location"]
    }
    let mirror: Mirror = Mirror(reflecting: value)
    guard mirror.displayStyle == .struct, !(value is NameMap<DispatchRate>) else { return nil }
    return mirror.children.compactMap { $0.label.map { String($0.trimmingPrefix("_")) } }
  }
}
