import AdminClient
import Commands
import Glibc
import MeshHealth
import Transport

extension ParsableCommand {
  /// Runs the subcommand that the arguments of the process select, and exits with its status.
  /// - Parameter completing: adds the arguments that come from elsewhere.
  package static func runAsRoot(completing: ([String]) throws -> [String]) async -> Never {
    DescriptorLimit.raise()
    let arguments = LagCommand.withInterval(Array(CommandLine.arguments.dropFirst()))
    if arguments.isEmpty, Terminal.isOutputTerminal {
      await StartScreen.print()
      exit(withError: nil)
    }
    do {
      // What is not UTF-8 has become U+FFFD before anybody could take it as it is.
      if let damaged = arguments.first(where: { $0.unicodeScalars.contains("\u{FFFD}") }) {
        throw ValidationError("`\(damaged)` is not valid UTF-8; use a UTF-8 terminal or file")
      }
      var command = try parseAsRoot(completing(Array(arguments))) { Output.note("Warning: \($0)\n") }
      do {
        defer { ProgressLine.end() }
        if var command = command as? any AsyncParsableCommand {
          try await command.run()
        } else {
          try command.run()
        }
      } catch let error as AdminClientError where error.status == 401 {
        throw CommandFailure(lines: ["\(error)", RegionFinder.credentialsHint])
      } catch {
        throw failure(of: command, error)
      }
    } catch {
      guard arguments.first == "lag", exitCode(for: error) == .validationFailure else {
        exit(withError: error)
      }
      // Who runs it as a check knows only 0 to 3.
      for line in fullMessage(for: error).split(separator: "\n") { Output.note(line + "\n") }
      exit(withError: ExitCode(Int32(MeshLag.Verdict.unknown.rawValue)))
    }
    // Returning would run exit handlers while the event loops are still running.
    exit(withError: nil)
  }
}
