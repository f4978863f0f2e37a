import ClientCommands
import Commands
import Telemetry

/// The log of a process that serves: on standard error.
enum ServerLog {
  /// Sets logging up for the process.
  /// - Throws: a usage error if there is no such level.
  static func start(_ label: String, level: String) throws -> Logger {
    guard let level = Logger.Level(rawValue: level) else {
      throw ValidationError("--log-level must be trace, debug, info, notice, warning or error")
    }
    switch Arguments.environment("MERIDIAN_LOG_FORMAT")?.lowercased() {
    case nil, "text": LoggingSystem.bootstrap(StreamLogHandler.standardError)
    case "json": LoggingSystem.bootstrap { _ in StreamLogHandler.json }
    default: throw ValidationError("MERIDIAN_LOG_FORMAT must be text or json")
    }
    var logger = Logger(label: label)
    logger.logLevel = level
    return logger
  }
}
