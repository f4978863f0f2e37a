import EventLoops

/// What the servers know about their configuration keys. The executable supplies it, because the client commands do not
/// depend on server modules.
package struct SettingsRules: Sendable {
  private static let installed: NIOLockedValueBox<SettingsRules> = NIOLockedValueBox(SettingsRules())

  /// The rules of this process. They accept everything until the executable sets them.
  package static var current: SettingsRules {
    get { installed.withLockedValue { $0 } }
    set { installed.withLockedValue { $0 = newValue } }
  }

  /// Throws if a key is unknown or ignored, or if its value is invalid.
  package var check: @Sendable (_ key: String, _ text: String, _ isWitness: Bool) throws -> Void = { _, _, _ in }
  /// Throws if the settings of one region do not fit together. It may read the files that they specify.
  package var validate: @Sendable (_ settings: [String: String], _ isWitness: Bool) throws -> Void = { _, _ in }
  /// Whether a key configures bookies instead of brokers.
  package var isForBookies: @Sendable (_ key: String) -> Bool = { _ in false }

  /// Rules that accept everything.
  package init() {}
}
