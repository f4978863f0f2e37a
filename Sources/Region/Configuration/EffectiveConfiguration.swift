import Inputs

/// The settings of a role with the values that hold, by the names that configuration files have for them.
public struct EffectiveConfiguration: Sendable {
  /// One setting.
  public struct Entry: Sendable {
    /// Its name.
    public var key: String
    /// Its value as a file would have it; empty if there is none. Secrets are left out.
    public var value: String
    /// What it does.
    public var meaning: String
  }

  /// In the order of the tables, which puts together what belongs together.
  public let entries: [Entry]
  /// What the file has and the role does not need.
  public let keysWithoutMeaning: [String]

  /// What holds for `role` with a configuration file; without one, the defaults.
  public init(role: ProcessRole, file: String? = nil) throws {
    try self.init(role: role, file: file, variables: .none)
  }

  /// The same with the variables over the file.
  package init(role: ProcessRole, file: String?, variables: SettingVariables) throws {
    switch role {
    case .standalone, .broker:
      let configuration: StandaloneConfiguration = try .load(file, role: role, variables: variables)
      entries = configuration.entries(of: role)
      keysWithoutMeaning = configuration.keysWithoutMeaning
    case .bookie:
      let configuration: BookieProcessConfiguration = try .load(file, variables: variables)
      entries = Self.entries(BookieProcessConfiguration.settings, configuration)
      keysWithoutMeaning = configuration.keysWithoutMeaning
    }
  }

  /// Checks a configuration file without starting a server. Returns its warnings, and throws its first error.
  package static func check(_ file: String?, role: ProcessRole, variables: SettingVariables = .none) throws -> [String]
  {
    guard role != .bookie else {
      // The other checks of a bookie need values that are usually given as flags.
      let configuration: BookieProcessConfiguration = try .load(file, variables: variables)
      try configuration.validateDisks()
      return configuration.fileWarnings
    }
    let configuration: StandaloneConfiguration = try .load(file, role: role, variables: variables)
    if role == .standalone { try configuration.validate() } else { try configuration.validateBroker() }
    return configuration.fileWarnings + SecurityWarnings.all(in: configuration)
  }

  /// The setting `key`, by whichever of its names.
  /// - Throws: an error if there is none that does something, with the nearest name if nobody knows it.
  public func entry(_ key: String) throws -> Entry {
    let name = KeyClassification.otherNames[key] ?? key
    if let entry = entries.first(where: { $0.key == name }) { return entry }
    guard KeyClassification.all.contains(key) else { throw KeyClassification.unknown(key) }
    throw InputError(
      "\(key.shown) is ignored by this type of process; for the reason, run `meridian config explain \(key)`")
  }

  static func entries<Target>(_ settings: [Setting<Target>], _ target: Target) -> [Entry] {
    settings.map { Entry(key: $0.name, value: $0.show?(target) ?? "", meaning: $0.meaning) }
  }
}
