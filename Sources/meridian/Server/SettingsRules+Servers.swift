import Mesh
import Region

extension SettingsRules {
  /// The rules of the servers in this binary.
  static var ofServers: SettingsRules {
    var rules: SettingsRules = SettingsRules()
    rules.check = { try StrictSettings.check($0, $1, isWitness: $2) }
    rules.validate = { try StrictSettings.validate($0, isWitness: $1) }
    rules.isForBookies = { StrictSettings.isForBookies($0) }
    return rules
  }
}
