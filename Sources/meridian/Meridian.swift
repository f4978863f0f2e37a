import AdminClient
import Commands
import Glibc
import MeshHealth
import Transport

/// The command line: every role and every tool is a subcommand.
@main
struct Meridian: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "meridian",
    abstract: "A geo-replicated messaging mesh that speaks the Pulsar protocol.",
    discussion: """
      Two regions on this machine, with live lag: meridian mesh up topologies/two-region.yaml --demo
      Addresses and credentials of a region: meridian context add, then --context or MERIDIAN_CONTEXT.
      Overrides: MERIDIAN_ADMIN_URL, MERIDIAN_SERVICE_URL, MERIDIAN_TLS_TRUST (CA certificates), and MERIDIAN_TOKEN \
      (a token, or file:///path) or MERIDIAN_AUTH_PLUGIN with MERIDIAN_AUTH_PARAMS.
      Shell completion: meridian --generate-completion-script bash
      """,
    version: Version.line,
    groups: [
      CommandGroup(
        "Setup", [ContextCommand.self, MeshCommand.self, ConfigCommand.self, CertsCommand.self, TokensCommand.self]),
      CommandGroup(
        "Monitoring",
        [LagCommand.self, LinksCommand.self, HealthCommand.self, DoctorCommand.self, DebugBundleCommand.self]),
      CommandGroup(
        "Replication",
        [
          JoinCommand.self, LeaveCommand.self, ReplicationCommand.self, FailoverCommand.self, VerifyCommand.self,
          AcceptLossCommand.self, ClustersCommand.self,
        ]),
      CommandGroup(
        "Messaging",
        [
          TenantsCommand.self, NamespacesCommand.self, TopicsCommand.self, SubscriptionsCommand.self,
          SchemasCommand.self, ProduceCommand.self, ConsumeCommand.self, PerfCommand.self,
        ]),
      CommandGroup(
        "Server",
        [
          StandaloneCommand.self, BrokerCommand.self, ProxyCommand.self, BrokersCommand.self, BundlesCommand.self,
          DumpReferenceCommand.self,
        ]),
      CommandGroup(
        "Storage", [BookieCommand.self, LedgersCommand.self, AutoRecoveryCommand.self, MetadataCommand.self]),
    ])

  static func main() async {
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
      var command = try parseAsRoot(Array(arguments))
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
