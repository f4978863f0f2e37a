import Bookie
import ClientCommands
import Commands
import EventLoops
import FoundationEssentials

/// `meridian perf bookie-start`: starts a bookie in a fresh process and says how long it took and what it holds in memory.
/// The other measurements run it; it is not meant for people.
struct BookieStartProbe: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bookie-start", abstract: "Start and stop a bookie for `perf bookie`.", shouldDisplay: false)

  struct Report: Codable {
    var seconds: Double
    /// Resident bytes when it serves.
    var residentBytes: Double
    var ledgers: Int
    var cpuSeconds: Double
  }

  @Argument var directory: String
  @Option var writeCacheBytes: Int?

  func run() async throws {
    let cpu = CPUTime.process
    let start = ContinuousClock.now
    let writeCacheBytes = writeCacheBytes
    let bookie = try await BookieUnderTest.start(directory, group: MultiThreadedEventLoopGroup.sized(1)) {
      configuration in
      if let writeCacheBytes { configuration.writeCacheSize = writeCacheBytes }
    }
    let report = Report(
      seconds: (ContinuousClock.now - start).inSeconds, residentBytes: ProcessUsage.residentBytes() ?? 0,
      ledgers: bookie.bookie.statistics().ledgers, cpuSeconds: CPUTime.process - cpu)
    try JSONOutput.printLine(report)
    try await bookie.stop(flushing: false)
  }

  /// Runs it in a process of its own.
  static func measure(_ directory: String, writeCacheBytes: Int? = nil) async throws -> Report {
    try await onThread {
      let options = writeCacheBytes.map { ["--write-cache-bytes=\($0)"] } ?? []
      let process = try ChildProcess(
        try ChildProcess.ownExecutable(), ["perf", "bookie-start", directory] + options, output: .pipe)
      let bytes = Data(try process.read())
      guard try process.end.wait() == .code(0), let report = try? JSONDecoder().decode(Report.self, from: bytes) else {
        throw CommandFailure("the bookie in \(directory) did not start")
      }
      return report
    }
  }
}
