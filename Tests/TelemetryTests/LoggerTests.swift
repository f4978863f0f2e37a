import TestSupport
import Synchronization
import Testing

@testable import Telemetry

@Suite("Loggers", .oneCore)
struct LoggerTests {
  private final class Recorder: LogHandler {
    let entries = Mutex<[Logger.Entry]>([])
    func log(_ entry: Logger.Entry) { entries.withLock { $0.append(entry) } }
    var texts: [String] { entries.withLock { $0.map(StreamLogHandler.text) } }
  }

  @Test("A line has the level, the label, sorted facts, the module and the message")
  func text() {
    let recorder = Recorder()
    var logger = Logger(label: "west", factory: { _ in recorder })
    logger.info("region west serves")
    logger[metadataKey: "topic"] = "t"
    logger.warning("the link is down", metadata: ["reason": "\(404)", "address": "a:1"])
    logger.log(level: .error, "\(7) of them", metadata: ["topic": "u"])
    #expect(
      recorder.texts == [
        "info west: [TelemetryTests] region west serves",
        "warning west: address=a:1 reason=404 topic=t [TelemetryTests] the link is down",
        "error west: topic=u [TelemetryTests] 7 of them",
      ])
  }

  @Test("Of a message whose level is off, nothing is made", arguments: Logger.Level.allCases)
  func levels(level: Logger.Level) {
    let recorder = Recorder()
    var logger = Logger(label: "", factory: { _ in recorder })
    #expect(logger.logLevel == .info)
    logger.logLevel = level
    var made = 0
    func text() -> String {
      made += 1
      return ""
    }
    for other in Logger.Level.allCases { logger.log(level: other, text(), metadata: ["": text()]) }
    let wanted = Logger.Level.allCases.drop { $0 != level }
    #expect(recorder.entries.withLock { $0.map(\.level) } == Array(wanted))
    #expect(made == 2 * wanted.count)
  }

  @Test("A copy has its own level and facts")
  func copies() {
    let recorder = Recorder()
    let logger = Logger(label: "a", factory: { _ in recorder })
    var copy = logger
    copy[metadataKey: "ledger"] = "7"
    copy.logLevel = .error
    logger.info("one")
    copy.info("two")
    #expect(recorder.texts == ["info a: [TelemetryTests] one"])
    #expect(logger[metadataKey: "ledger"] == nil && copy[metadataKey: "ledger"] == "7")
  }

  @Test("A handler that drops everything")
  func nothing() {
    let logger = Logger(label: "", factory: { _ in SwiftLogNoOpLogHandler() })
    #expect(logger.logLevel == .critical)
    logger.critical("nobody reads this")
  }
}
