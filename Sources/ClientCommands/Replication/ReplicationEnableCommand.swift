import Catalog
import Commands
import Inputs
import MeshHealth
import MeshOperations

/// `meridian replication enable`.
struct ReplicationEnableCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "enable", abstract: "Replicate a namespace between regions, with its policies and grants.",
    discussion: """
      Creates the tenant and the namespace where they are missing, and joins regions
      that are not joined yet. All regions start with the policies of the region that
      has the namespace. If several have it with different policies, the differences
      are shown, nothing is changed, and --from chooses one region.

      Afterwards, namespace policies, topic policies, topic properties and grants stay
      in sync in every direction. The command needs a superuser credential for each
      region. It can be repeated, for example to add a region.

      With --relay, regions forward each other's messages, and no further pairs are
      joined: run `meridian join` first for each pair that should have a direct link.
      Repeating the command keeps relays on, and updates their topology.

      With --share-credentials, each region accepts the others' application tokens and
      client certificates for this namespace, but never as a superuser or tenant admin.

      Examples:
        meridian replication enable acme/orders --regions us,eu --retention 1d --subscriptions
        meridian replication enable acme/orders --regions us,eu,ap --retention 1d --relay
        meridian replication enable acme/orders --regions us,eu --share-credentials
      """)

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
  @Option(help: ArgumentHelp("Two or more regions or contexts, separated by commas.", valueName: "names"))
  var regions: String
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("How long all regions keep messages, such as 3h or 7d; -1 is forever.", valueName: "time"))
  var retention: String?
  @Option(
    name: .customLong("retention-size"), parsing: .unconditional,
    help: ArgumentHelp(
      "Retention size limit per topic, such as 10G; -1 is unlimited.",
      discussion: "Default: the current limit, or unlimited.", valueName: "size"))
  var retentionSize: String?
  @Option(
    help: ArgumentHelp(
      "Which stored messages a new or rebuilt region gets: earliest, latest, or those since a time such as 2026-01-31T12:00:00Z.",
      discussion: "Default: the namespace's current setting, or earliest.", valueName: "start"))
  var startAt: StartPointArgument?
  @Option(help: ArgumentHelp("Region whose policies and grants replace those of the others.", valueName: "region"))
  var from: String?
  @Flag(help: "Also replicate every durable subscription, so that consumers keep their position in another region.")
  var subscriptions: Bool = false
  @Flag(help: "Forward messages through other regions where a direct link is missing or down.")
  var relay: Bool = false
  @Flag(help: "Accept each region's application tokens and client certificates in the others, for this namespace only.")
  var shareCredentials: Bool = false
  @Flag(help: "With --share-credentials: stop accepting the keys and CAs that a region had before it was rebuilt.")
  var forgetLostKeys: Bool = false
  @Flag(help: "Show the planned changes without applying them.") var dryRun = false
  @OptionGroup var mesh: MeshOptions
  @OptionGroup var tables: TableOptions = TableOptions([PolicyComparison.Difference].table)

  private var names: [String] { Arguments.items([regions]) }

  func validate() throws {
    guard Set(names).count > 1, Set(names).count == names.count else {
      throw ValidationError("--regions needs two or more different regions, such as --regions us,eu")
    }
    guard retention != nil || retentionSize == nil else { throw ValidationError("--retention-size needs --retention") }
    guard shareCredentials || !forgetLostKeys else {
      throw ValidationError("--forget-lost-keys needs --share-credentials")
    }
    _ = try wantedRetention()
  }

  func run() async throws {
    ProgressLine.begin("Enabling replication", json: false)
    let namespace = try NamespaceName(namespace.name)
    var directory: RegionSet = try mesh.regionSet()
    var admins: [RegionClient] = []
    for name in names { admins.append(try await directory.region(name)) }
    var operation: EnableOperation = EnableOperation(namespace, in: admins)
    (operation.chosen, operation.retention) = try (source(among: admins), wantedRetention())
    (operation.subscriptions, operation.relays) = (subscriptions, relay)
    (operation.startPoint, operation.layout) = (startAt?.point, tables.layout)
    (operation.sharesCredentials, operation.forgetsLostKeys) = (shareCredentials, forgetLostKeys)
    let plan: EnableOperation.Plan = try await operation.plan()
    print(operation.notices(of: plan))
    guard !dryRun else { return plan.changes.showDryRun() }

    ChangedRegions.announce(admins.affected(by: plan.changes))
    let outcome: EnableOperation.Outcome = try await operation.run(plan) { $0.show() }
    print(outcome.lines)
    for note in outcome.notes { SetupProgress.note(note).show() }
  }

  private func source(among admins: [RegionClient]) throws -> String? {
    try from.map { name in
      guard let admin = admins.first(where: { $0.name == name }) ?? names.firstIndex(of: name).map({ admins[$0] })
      else {
        throw ValidationError("--from \(name.shown) is not one of --regions")
      }
      return admin.name
    }
  }

  private func wantedRetention() throws -> (minutes: Int64, mebibytes: Int64?)? {
    guard let retention else { return nil }
    let (minutes, size) = (try RetentionArgument.minutes(retention), try retentionSize.map(RetentionArgument.mebibytes))
    // The regions would refuse it only after the first changes.
    guard size == nil || (size == 0) == (minutes == 0) else {
      throw ValidationError("if either --retention or --retention-size is 0, the other must also be 0")
    }
    return (minutes, size)
  }
}
