/// This release of Meridian.
package enum Release {
  /// As reported by `/brokers/version`, the metrics and `meridian --version`.
  package static let version: String = "0.5.0"
}
