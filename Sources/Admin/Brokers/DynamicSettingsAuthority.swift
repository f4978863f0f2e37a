/// The settings that the admin API can change for all brokers of the region.
package protocol DynamicSettingsAuthority: Sendable {
  /// The names of the dynamic settings, sorted.
  var names: [String] { get }
  /// The values in the metadata store.
  func storedValues() async throws -> [String: String]
  /// Returns when this broker uses the value. Throws `preconditionFailed` for a bad name or value.
  func set(_ name: String, to value: String) async throws
  /// Returns when this broker uses the value of its configuration file again.
  func remove(_ name: String) async throws
  /// Writes the current values of the settings that the admin server uses.
  func apply(to configuration: inout AdminServerConfiguration)
}
