import Inputs
import Telemetry

/// The level of a log as configurations have it.
public enum LogLevelText {
  /// Reads a level in any letter case, `WARN` and `FATAL` of Java's logs too.
  /// - Returns: its name here.
  /// - Throws: an error that names the levels.
  public static func read(_ text: String) throws(InputError) -> String {
    switch text.lowercased() {
    case "warn": return Logger.Level.warning.rawValue
    case "fatal": return Logger.Level.critical.rawValue
    default: return try WordText.read(text, of: Logger.Level.allCases.map(\.rawValue))
    }
  }
}
