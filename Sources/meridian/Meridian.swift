import ClientCommands
import Commands
import Mesh

/// The command line: every role and every tool is a subcommand.
@main
struct Meridian: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "meridian",
    abstract: "A geo-replicated messaging mesh that speaks the Pulsar protocol.",
    discussion: """
      Two regions on this machine, with live lag:

        meridian mesh up --demo --data ~/meridian-demo

      Addresses and credentials of a region: meridian context add, then --context or MERIDIAN_CONTEXT.
      Overrides: MERIDIAN_ADMIN_URL, MERIDIAN_SERVICE_URL, MERIDIAN_TLS_TRUST (CA certificates), and MERIDIAN_TOKEN \
      (a token, or file:///path) or MERIDIAN_AUTH_PLUGIN with MERIDIAN_AUTH_PARAMS.
      Shell completion: meridian --generate-completion-script bash
      """,
    version: Version.line,
    groups: [
      CommandGroup(
        "Setup",
        [
          ClientCommand.context, ClientCommand.mesh, ConfigCommand.self, ClientCommand.certs, ClientCommand.secrets,
          ClientCommand.tokens,
        ]),
      CommandGroup(
        "Monitoring",
        [ClientCommand.lag, ClientCommand.links, ClientCommand.health, ClientCommand.doctor, ClientCommand.debugBundle]),
      CommandGroup(
        "Replication",
        [
          ClientCommand.join, ClientCommand.leave, ClientCommand.replication, ClientCommand.failover,
          ClientCommand.verify,
          ClientCommand.acceptLoss, ClientCommand.clusters,
        ]),
      CommandGroup(
        "Messaging",
        [
          ClientCommand.tenants, ClientCommand.namespaces, ClientCommand.topics, ClientCommand.subscriptions,
          ClientCommand.schemas, ClientCommand.transactions, ClientCommand.produce, ClientCommand.consume,
          PerfCommand.self,
        ]),
      CommandGroup(
        "Server",
        [
          StandaloneCommand.self, BrokerCommand.self, ProxyCommand.self, WitnessCommand.self, ClientCommand.brokers,
          ClientCommand.bundles, MembersCommand.self, OkToStopCommand.self, ClientCommand.kubernetes,
          DumpReferenceCommand.self,
        ]),
      CommandGroup(
        "Storage",
        [
          BackupCommand.self, BookieCommand.self, ClientCommand.ledgers, ClientCommand.autoRecovery,
          MetadataCommand.self, EtcdCommand.self,
        ]),
    ])

  static func main() async {
    SettingsRules.current = .ofServers
    await runAsRoot(completing: ProxyCommand.addingVariables)
  }
}
