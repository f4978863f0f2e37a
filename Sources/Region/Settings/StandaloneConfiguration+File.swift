extension StandaloneConfiguration {
  /// Reads a configuration file: JSON, YAML or `key=value` lines, Pulsar's own among them. An absent or empty key has its
  /// default, except that an empty port is closed. An unknown key is refused.
  public static func load(_ path: String, role: ProcessRole = .standalone) throws -> StandaloneConfiguration {
    try load(path, role: role, variables: .none)
  }

  /// The defaults, over them the file if there is one, and over that the variables.
  package static func load(_ path: String?, role: ProcessRole, variables: SettingVariables) throws
    -> StandaloneConfiguration
  {
    guard path != nil || !variables.all.isEmpty else { return StandaloneConfiguration().fittedDefaults(role) }
    var configuration: StandaloneConfiguration = try StandaloneConfiguration(
      ConfigurationFile(path, role: role, variables: variables), role)
    configuration.file = path
    configuration.variables = variables
    return configuration
  }

  init(_ file: ConfigurationFile, _ role: ProcessRole) throws {
    var given: StandaloneConfiguration = StandaloneConfiguration()
    try file.apply(Self.settings, to: &given)
    if role == .standalone { try file.apply(Self.bookieSettings, to: &given) }
    self = given.fittedDefaults(role)
    let tolerated: [String] = try file.apply(Self.settings, to: &self)
    fileWarnings = file.warnings + tolerated + tieredStorage.warnings(broker.offload)
    if role == .standalone { try file.apply(Self.bookieSettings, to: &self) }
    keysWithoutMeaning = file.keysWithoutMeaning
    isFileEmpty = file.isEmpty
    if file.emptyPorts.contains("webServicePort") { webServicePort = nil }
    if file.emptyPorts.contains("brokerServicePort") { brokerServicePort = nil }
    // Pulsar's stock broker.conf leaves the TLS port empty, and links need it.
    if file.emptyPorts.contains("brokerServicePortTls"), brokerServicePort == nil { brokerServicePortTls = nil }
    closedPorts = [("brokerServicePort", brokerServicePort), ("webServicePort", webServicePort)]
      .filter { $0.1 == nil }.map(\.0)
  }

  /// The defaults under this configuration's memory budget.
  private func fittedDefaults(_ role: ProcessRole) -> StandaloneConfiguration {
    var defaults: StandaloneConfiguration = StandaloneConfiguration()
    MemoryPlan(megabytes: memoryBudgetMB).apply(to: &defaults, bookies: role == .standalone ? numberOfBookies : 0)
    return defaults
  }

  /// All that is set, by the names of the configuration file, as texts: what the admin API tells.
  var settings: [String: String] {
    Dictionary(
      uniqueKeysWithValues: entries(of: metadataStoreUrl == nil ? .standalone : .broker).map { ($0.key, $0.value) })
  }

  func entries(of role: ProcessRole) -> [EffectiveConfiguration.Entry] {
    let own = EffectiveConfiguration.entries(Self.settings, self)
    guard role == .standalone else { return own }
    return own + EffectiveConfiguration.entries(Self.bookieSettings, self)
  }
}
