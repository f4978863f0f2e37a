/// Every configuration key with its default and meaning, for generating documentation.
package struct ConfigurationReference: Encodable, Sendable {
  private struct Entry: Encodable, Sendable {
    var key: String
    var defaultValue: String
    var meaning: String
    var isDynamic: Bool
  }

  /// Keys of Pulsar and BookKeeper that have no effect for the same reason.
  private struct KeyGroup: Encodable, Sendable {
    var keys: [String]
    var reason: String
    /// The values that are accepted; nil: any.
    var accepted: String?
  }

  /// By role, in the order of the tables.
  private let settings: [String: [Entry]]
  private let aliases: [String: String]
  private let unsupported: [KeyGroup]
  private let warned: [KeyGroup]
  private let ignored: [KeyGroup]

  /// Reads the tables of all roles.
  package init() throws {
    var settings: [String: [Entry]] = [:]
    for role in ProcessRole.allCases {
      settings[role.rawValue] = try EffectiveConfiguration(role: role).entries.map {
        Entry(
          key: $0.key, defaultValue: $0.value, meaning: $0.meaning,
          isDynamic: role != .bookie && DynamicSettings.names.contains($0.key))
      }
    }
    self.settings = settings
    aliases = KeyClassification.otherNames
    unsupported = KeyClassification.promises.map { KeyGroup(keys: $0.keys, reason: $0.reason, accepted: $0.form) }
    warned = KeyClassification.warned.map { KeyGroup(keys: $0.keys, reason: $0.reason, accepted: $0.form) }
    ignored = KeyClassification.keysWithoutMeaning.map {
      KeyGroup(keys: $0.keys.split(whereSeparator: \.isWhitespace).map(String.init), reason: $0.reason)
    }
  }
}
