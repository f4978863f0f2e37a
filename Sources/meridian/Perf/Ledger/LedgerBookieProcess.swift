import ClientCommands
import Commands
import EventLoops
import Glibc

/// `meridian perf ledger-bookie`: one of the bookies of `perf ledger`, in a process of its own. It prints its port, takes `slow
/// MICROSECONDS` lines on its standard input, and ends with it. It is not meant for people.
struct LedgerBookieProcess: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ledger-bookie", abstract: "Run a bookie for `perf ledger`.", shouldDisplay: false)

  @Argument var name: String
  @Argument var directory: String

  func run() async throws {
    let delay = ManagedAtomic<Int>(0)
    let name = name
    let bookie = try await BookieUnderTest.start(directory, group: MultiThreadedEventLoopGroup.sized(1)) {
      configuration in
      configuration.bookieID = name
      configuration.faults.beforeJournalSync = {
        let microseconds = delay.load(ordering: .relaxed)
        if microseconds > 0 { usleep(UInt32(clamping: microseconds)) }
      }
    }
    print(bookie.address.port)
    fflush(nil)
    try await onThread {
      while let line = readLine() {
        let words = line.split(separator: " ")
        if words.first == "slow", let number = words.last.flatMap({ Int($0) }) {
          delay.store(number, ordering: .relaxed)
        }
      }
    }
    try await bookie.stop(flushing: false)
  }

  /// Such a process, and a hold on it. It ends when this one does.
  final class Handle: Sendable {
    let name: String
    let port: Int
    private let process: ChildProcess

    /// Starts it, and waits until it serves.
    init(name: String, directory: String) throws {
      process = try ChildProcess(
        try ChildProcess.ownExecutable(), ["perf", "ledger-bookie", name, directory], input: .pipe, output: .pipe)
      let line = String(decoding: try process.read(through: UInt8(ascii: "\n")), as: UTF8.self)
      guard line.hasSuffix("\n") else { throw CommandFailure("the bookie in \(directory) did not start") }
      guard let port = Int(line.dropLast()) else {
        throw CommandFailure("the bookie in \(directory) did not report its port: \(line)")
      }
      self.name = name
      self.port = port
    }

    /// Makes each sync of its journal take so much longer.
    func slowDown(microseconds: Int) {
      // A bookie that has ended is as slow as can be.
      try? process.write("slow \(microseconds)\n")
    }

    /// Stops it where it stands, or lets it go on.
    func pause(_ isPaused: Bool) {
      process.send(isPaused ? SIGSTOP : SIGCONT)
    }

    /// Ends it. Blocks.
    func end() {
      pause(false)
      process.send(SIGTERM)
      // How it ends does not matter.
      _ = try? process.end.wait()
    }
  }
}
