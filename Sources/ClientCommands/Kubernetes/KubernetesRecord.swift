import Bytes
import Commands
import Credentials
import JSONCoding
import Mesh

/// A Secret or a ConfigMap in the pod's namespace. It has no owner, so that it outlives the release, like the volumes.
struct KubernetesRecord {
  enum Kind: String {
    case secret = "Secret"
    case configMap = "ConfigMap"
  }

  typealias Values = SecretValues

  let api: KubernetesAPI
  let kind: Kind
  let name: String
  /// For the label of a new one.
  let release: String

  var title: String { "\(kind.rawValue) \(name)" }

  private var collection: String { "namespaces/\(AdminSession.escape(api.namespace))/\(kind.rawValue.lowercased())s" }
  private var path: String { "\(collection)/\(AdminSession.escape(name))" }

  /// Nil if it does not exist.
  func read() async throws -> Values? { try await api.get(path).map(values) }

  /// Applies `change`, again if somebody else writes in between. Writes nothing if the values stay the same.
  /// - Returns: the values that are stored.
  @discardableResult
  func update(_ change: (inout Values) throws -> Void) async throws -> Values {
    for _ in 0..<8 {
      let found: JSONValue? = try await api.get(path)
      let old: Values = try found.map(values) ?? [:]
      var new: Values = old
      try change(&new)
      guard new != old else { return old }
      // The rest is sent back as it came: the resource version, and what others have added.
      var object: NameMap<JSONValue> = found?.object ?? blank
      object["data"] = .object(NameMap(new.map { ($0.key, JSONValue.string(text(of: $0.value))) }))
      if try await api.write(found == nil ? "POST" : "PUT", found == nil ? collection : path, .object(object)) {
        print("\(title) \(found == nil ? "created" : "updated")")
        return new
      }
    }
    throw CommandFailure("\(title) keeps changing; stop whatever else writes to it, and try again")
  }

  private var blank: NameMap<JSONValue> {
    let labels: JSONValue = .object(["meridian.io/release": .string(release)])
    return [
      "apiVersion": .string("v1"), "kind": .string(kind.rawValue),
      "metadata": .object(["name": .string(name), "labels": labels]),
    ]
  }

  private func text(of bytes: [UInt8]) -> String {
    kind == .secret ? Base64.encode(bytes) : String(decoding: bytes, as: UTF8.self)
  }

  private func values(_ object: JSONValue) throws -> Values {
    var values: Values = [:]
    for (key, value) in object["data"].object {
      guard case .string(let text) = value, let bytes = kind == .secret ? Base64.decode(text) : Array(text.utf8) else {
        throw CommandFailure("the key \(key) of \(title) cannot be decoded")
      }
      values[key] = bytes
    }
    return values
  }
}
