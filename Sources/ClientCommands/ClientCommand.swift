import Commands

/// The commands that need no server code, for the executable to place in its command tree.
package enum ClientCommand {
  package typealias Command = any ParsableCommand.Type

  package static let acceptLoss: Command = AcceptLossCommand.self
  package static let autoRecovery: Command = AutoRecoveryCommand.self
  package static let brokers: Command = BrokersCommand.self
  package static let bundles: Command = BundlesCommand.self
  package static let certs: Command = CertsCommand.self
  package static let secrets: Command = SecretsCommand.self
  package static let clusters: Command = ClustersCommand.self
  package static let consume: Command = ConsumeCommand.self
  package static let context: Command = ContextCommand.self
  package static let debugBundle: Command = DebugBundleCommand.self
  package static let doctor: Command = DoctorCommand.self
  package static let failover: Command = FailoverCommand.self
  package static let health: Command = HealthCommand.self
  package static let join: Command = JoinCommand.self
  package static let kubernetes: Command = KubernetesCommand.self
  package static let lag: Command = LagCommand.self
  package static let leave: Command = LeaveCommand.self
  package static let ledgers: Command = LedgersCommand.self
  package static let links: Command = LinksCommand.self
  package static let mesh: Command = MeshCommand.self
  package static let namespaces: Command = NamespacesCommand.self
  package static let produce: Command = ProduceCommand.self
  package static let replication: Command = ReplicationCommand.self
  package static let schemas: Command = SchemasCommand.self
  package static let subscriptions: Command = SubscriptionsCommand.self
  package static let tenants: Command = TenantsCommand.self
  package static let tokens: Command = TokensCommand.self
  package static let topics: Command = TopicsCommand.self
  package static let transactions: Command = TransactionsCommand.self
  package static let verify: Command = VerifyCommand.self

  /// Subcommands of `perf`.
  package static let benchmarks: [Command] = [
    PerfProduceCommand.self, PerfConsumeCommand.self, PerfReplicateCommand.self,
  ]
  /// Subcommands of `bookie` that only read.
  package static let bookieReports: [Command] = BookieReportVerbs.all
  /// Subcommands of `bookie` that make changes.
  package static let bookieMaintenance: [Command] = BookieMaintenanceVerbs.all
}
