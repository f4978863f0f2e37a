import TestSupport
import Glibc
import Testing

@testable import Telemetry

@Suite("Log lines on a descriptor", .oneCore)
struct StreamLogHandlerTests {
  @Test("Lines of many threads are whole, also where the reader is slow and writes are short")
  func wholeLines() async throws {
    var ends: [CInt] = [0, 0]
    try #require(pipe(&ends) == 0)
    let (reader, writer) = (ends[0], ends[1])
    _ = fcntl(writer, F_SETFL, O_NONBLOCK)
    let handler = StreamLogHandler(descriptor: writer)
    let message = String(repeating: "x", count: 9000)
    let reading = Task.detached {
      var text: [UInt8] = []
      var block = [UInt8](repeating: 0, count: 5000)
      while case let count = read(reader, &block, block.count), count > 0 { text += block[..<count] }
      return text
    }
    await withTaskGroup(of: Void.self) { group in
      for thread in 0..<8 {
        group.addTask {
          let logger = Logger(label: "\(thread)", factory: { _ in handler })
          for _ in 0..<50 { logger.info("\(message)") }
        }
      }
    }
    close(writer)
    let lines = await reading.value.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    close(reader)
    #expect(lines.count == 400)
    for line in lines {
      #expect(line.dropFirst(25).first == "i" && line.hasSuffix(": [TelemetryTests] \(message)"))
      #expect(line.contains(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[+-]\d{4} info \d:/))
    }
  }

  @Test("A reader that is gone costs the line")
  func noReader() {
    signal(SIGPIPE, SIG_IGN)
    var ends: [CInt] = [0, 0]
    #expect(pipe(&ends) == 0)
    close(ends[0])
    Logger(label: "", factory: { _ in StreamLogHandler(descriptor: ends[1]) }).info("nobody reads this")
    #expect(close(ends[1]) == 0)
  }
}
