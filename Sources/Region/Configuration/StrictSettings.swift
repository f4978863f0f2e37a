import Inputs

/// Checks settings that were written for Meridian, such as those of a topology file. Unlike a configuration file, which
/// may be Pulsar's own, they cannot have a key that is ignored.
package enum StrictSettings {
  /// Checks one key and its value for a standalone region or a witness.
  package static func check(_ key: String, _ text: String, isWitness: Bool) throws {
    let role: ProcessRole = isWitness ? .broker : .standalone
    switch KeyClassification.use(of: key, by: role) {
    case nil: throw KeyClassification.unknown(key)
    case .nothing(let reason): throw InputError("\(key.shown) would be ignored; remove it. \(reason)")
    case .promise(let promise), .warned(let promise): try InputError.naming(key, text, promise.check)
    case .setting(let name):
      // With two names for one setting, a region's value might not override the common one.
      guard name == key else { throw InputError("\(key.shown) is an alias", write: name.shown) }
      guard !text.isEmpty else {
        if EmptyValue(of: key) == .refused { throw InputError("the value is empty", write: "true or false").at(key) }
        return
      }
      var configuration: StandaloneConfiguration = StandaloneConfiguration()
      for setting in StandaloneConfiguration.settings + StandaloneConfiguration.bookieSettings
      where setting.name == key {
        do { try setting.read(&configuration, text) } catch let error as InputError { throw error.at(key) }
      }
    }
  }

  /// Checks that valid settings fit together, and that their files can be read.
  package static func validate(_ settings: [String: String], isWitness: Bool) throws {
    let file: ConfigurationFile = try ConfigurationFile(settings, from: "settings", role: .standalone)
    let configuration: StandaloneConfiguration = try StandaloneConfiguration(file, .standalone)
    if isWitness { _ = try Witness.narrowed(configuration) } else { try configuration.validate() }
  }

  /// Whether a standalone region passes the setting to its bookies.
  package static func isForBookies(_ key: String) -> Bool {
    BookieProcessConfiguration.storageSettings.contains { $0.name == key }
  }
}
