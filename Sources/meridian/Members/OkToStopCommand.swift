import ClientCommands
import Commands
import EventLoops
import Members

/// `meridian ok-to-stop`.
struct OkToStopCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ok-to-stop", abstract: "Check whether the region keeps working without some members.",
    discussion: """
      The answer is no if the stop would cost etcd's quorum, a write quorum of bookies, the last replica of a ledger, or \
      the last broker or proxy. It is yes for a member that is already down, and with a notice where the region never \
      had a spare. The command stops nothing.
      Example: meridian ok-to-stop etcd-1 bookie-1 broker-1
      Exit code: 0 for yes; 1 for no, or if the check failed.
      """)

  @OptionGroup var options: MemberOptions
  @Argument(help: "Names from `meridian members list`; or etcd, bookie, broker or proxy for all of that kind.")
  var members: [String] = []
  @Flag(help: "Check each member alone, as for a rolling restart, instead of all together.") var each: Bool = false
  @Option(help: ArgumentHelp("Repeat the check for this long until the answer is yes.", valueName: "duration"))
  var wait: DurationArgument?

  func run() async throws {
    guard !members.isEmpty else { throw ValidationError("specify a member; `meridian members list` shows the names") }
    let verdict: StopVerdict = try await judge()
    if options.remote.json {
      try JSONOutput.print(verdict)
    } else {
      Output.line("\(verdict.ok ? "OK" : "NOT OK") to stop \(members.joined(separator: ", "))")
      Output.lines(verdict.problems.map { "Problem: \($0)." } + verdict.notices.map { "Notice: \($0)." })
    }
    if !verdict.ok { throw ExitCode(1) }
  }

  private func judge() async throws -> StopVerdict {
    let start: NIODeadline = .now()
    var isLast: Bool { NIODeadline.now() - start >= wait?.amount ?? .zero }
    while true {
      do {
        let verdict: StopVerdict = try await options.withMembers {
          try await $0.judgeStop(of: members, oneAtATime: each)
        }
        if verdict.ok || isLast { return verdict }
      } catch {
        if isLast { throw error }
      }
      try await pause(for: .seconds(1))
    }
  }
}
