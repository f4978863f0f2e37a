import Catalog
import Commands
import MeshOperations

/// `meridian failover`: moves the clients of a namespace between regions.
struct FailoverCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "failover", abstract: "Move the producers and consumers of a namespace to another region.",
    discussion: """
      The commands find regions as `meridian lag` does. All but `status` need a
      superuser credential for each region. See docs/guides/failover.md.

      Example: meridian failover run acme/orders --to eu
      """,
    subcommands: [
      FailoverPlanCommand.self, FailoverStatusCommand.self, FailoverRunCommand.self, Cancel.self, Release.self,
      Dismiss.self,
      FailoverDivergenceCommand.self, FailoverResetEpochsCommand.self,
      FailoverClientConfigCommand.self, FailoverAutoCommand.self,
    ])

  /// Lets a script pass `--yes` to every command that changes a failover.
  struct UnneededConsent: ParsableArguments {
    @Flag(help: "Accepted for scripts. This command does not ask for confirmation.") var yes: Bool = false
  }

  struct Cancel: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "cancel", abstract: "Abandon a failover that was interrupted.",
      discussion: """
        The regions that were active before serve clients again. The target must be
        reachable. If it is lost, use `failover run --force` with a surviving region.

        Example: meridian failover cancel acme/orders
        """)

    @OptionGroup var scope: FailoverScope
    @OptionGroup var consent: UnneededConsent
    @OptionGroup var options: FailoverOptions

    func run() async throws { try await change(.cancel, scope, options) }
  }

  struct Release: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "release", abstract: "Make all regions of a namespace active again.",
      discussion: """
        Every region accepts producers and consumers again. Clients stay in the region
        that they are connected to. After a forced failover, the command refuses if it
        would expose a void transaction, or cannot rule that out.

        Example: meridian failover release acme/orders
        """)

    @OptionGroup var scope: FailoverScope
    @OptionGroup var consent: UnneededConsent
    @Flag(help: "Release even if consumers could get a void transaction's output, or skip its input.")
    var ignoreProblems: Bool = false
    @OptionGroup var options: FailoverOptions

    func run() async throws { try await change(.release, scope, options, ignoresProblems: ignoreProblems) }
  }

  struct Dismiss: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "dismiss", abstract: "End the warning about clients that have not followed a failover.",
      discussion: """
        Use it if the missing producers and consumers were stopped on purpose, or were
        lost with their region. It does not affect any client.

        Example: meridian failover dismiss acme/orders
        """)

    private struct Dismissal: Encodable, Sendable {
      let namespace: NamespaceName
      let region: String?
    }

    @OptionGroup var scope: FailoverScope
    @OptionGroup var consent: UnneededConsent
    @OptionGroup var options: FailoverOptions

    func run() async throws {
      let mesh: FailoverMesh = try await options.connect()
      let namespaces: [NamespaceName] = try scope.namespaces(in: mesh)
      ChangedRegions.announce(namespaces.flatMap { mesh.clients(of: $0) })
      let done: [Dismissal] = try await namespaces.results { namespace in
        let region: String? = try await MovedClients.dismiss(namespace, in: mesh)
        return Dismissal(namespace: namespace, region: region)
      }.map { try $0.get() }
      guard !options.json else { return try scope.printJSON(done) }
      print(done.map { "\($0.namespace): no more clients are expected in \($0.region ?? "any region")" })
    }
  }

  static func change(
    _ change: HomeOperation.Change, _ scope: FailoverScope, _ options: FailoverOptions, ignoresProblems: Bool = false
  )
    async throws
  {
    let mesh: FailoverMesh = try await options.connect()
    let namespaces: [NamespaceName] = try scope.namespaces(in: mesh)
    ChangedRegions.announce(namespaces.flatMap { mesh.clients(of: $0) })
    let results: [Result<FailoverResult, any Error>] = await namespaces.results {
      var operation: HomeOperation = HomeOperation(change, of: $0, in: mesh)
      operation.ignoresProblems = ignoresProblems
      return try await operation.run { _ in }
    }
    try scope.report(results, of: namespaces, json: options.json)
  }
}
