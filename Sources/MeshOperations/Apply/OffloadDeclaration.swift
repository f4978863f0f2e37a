import Bytes
import Catalog
import JSONCoding

/// The part of an offload policy that a mesh file holds. Credentials stay in the region.
package enum OffloadDeclaration {
  package static let key: String = "offloadPolicies"
  /// The policies that the server mirrors in a field of the offload policy.
  package static let mirrored: [(key: String, field: String)] = [
    ("offloadThreshold", OffloadFields.thresholdBytes), ("offloadThresholdInSeconds", OffloadFields.thresholdSeconds),
    ("offloadDeletionLagMs", OffloadFields.deletionLagMs),
  ]

  package static func isCredential(_ field: String, _ value: JSONValue) -> Bool {
    guard case .object(let shown) = JSONValue.object([field: value]).hidingSecrets else { return true }
    return field == OffloadFields.keyID || shown[field] == .string("***") || shown[field] != value
  }

  /// The server stores the fields as they were sent, and reads each as text. Nested fields have no effect.
  package static func declared(_ policy: JSONValue) -> JSONValue {
    guard case .object(let fields) = policy.shownAsOffloadPolicy else { return .object([:]) }
    let texts: OffloadFields = OffloadFields(.object(fields))
    var declared: NameMap<JSONValue> = [:]
    for (field, value) in fields where !isCredential(field, value) {
      guard let text = texts[field] else { continue }
      let number: JSONValue? = Int64(text).flatMap { "\($0)" == text ? .integer($0) : nil }
      declared[field] = number ?? Bool(text).map(JSONValue.bool) ?? .string(text)
    }
    return .object(declared)
  }

  /// The body that sets `wanted`. The server replaces each `***` with the secret that it has.
  static func body(_ wanted: JSONValue, keepingCredentialsOf present: JSONValue?) -> JSONValue {
    guard case .object(var fields) = wanted, case .object(let known)? = present else { return wanted }
    for (field, value) in known where fields[field] == nil && isCredential(field, value) { fields[field] = value }
    return .object(fields)
  }
}
