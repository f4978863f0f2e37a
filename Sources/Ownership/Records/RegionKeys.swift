import Catalog
import MetadataStore

/// Where the brokers of a region keep what they agree on.
package enum RegionKeys {
  /// The leader's key, and the prefix of all that every broker follows. Versions that know one broker only hold this key while
  /// they serve, so they and this one keep each other out.
  package static let leader = "/region/broker"
  package static let sessions = "/region/brokers/sessions/"
  package static let owners = "/region/brokers/owners/"
  static let rules = "/region/brokers/rules"
  /// Exists while the region is closed to clients.
  package static let closure: String = "/region/brokers/closure"
  /// Changes all the time, and is read when it is needed.
  package static let loads = "/region/load/"
  /// Each running broker's values of the settings that must be the same on all of them.
  package static let settings: String = "/region/settings/"
  /// The CAs that each running broker's certificates chain to.
  package static let authorities: String = "/region/authorities/"

  /// By broker. A record that cannot be read is left out.
  package static func publishedSettings(in store: any MetadataStore) async throws -> [String: [String: String]] {
    try await store.list(prefix: settings).reduce(into: [:]) { all, record in
      let values: [String: String]? = try? record.decoded()
      all[String(record.key.dropFirst(settings.count))] = values
    }
  }

  package static func owners(of namespace: NamespaceName) -> String { "\(owners)\(namespace)" }
}

extension MetadataRecord {
  func decoded<Value: Decodable>() throws -> Value {
    try PolicyJSON.decode(Value.self, from: value, what: "record at \(key)")
  }
}
