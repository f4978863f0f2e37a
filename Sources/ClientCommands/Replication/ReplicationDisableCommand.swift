import Catalog
import Commands
import Inputs
import MeshOperations

/// `meridian replication disable`.
struct ReplicationDisableCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disable", abstract: "Stop replicating a namespace, without deleting data.",
    discussion: """
      Stops replication, policy sync and shared credentials. Each region keeps its
      topics, messages and policies, and the regions stay joined. The command reports
      the messages that were not yet replicated; to have none, stop the producers and
      run `meridian lag --until-ok` first. A standby that is separated from the active
      region serves its own clients again.

      Examples:
        meridian replication disable acme/orders
        meridian replication disable acme/orders --regions ap
        meridian replication disable acme/orders --subscriptions-only
        meridian replication disable acme/orders --relay-only
      """)

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
  @Option(
    help: ArgumentHelp("Stop replication only for these comma-separated regions (default: all).", valueName: "names"))
  var regions: String?
  @Flag(
    name: .customLong("sync-only"),
    help: "Stop syncing policies between the regions, but continue to replicate messages.")
  var syncOnly = false
  @Flag(help: "Undo `enable --subscriptions` in all regions, but continue to replicate messages and policies.")
  var subscriptionsOnly: Bool = false
  @Flag(help: "Undo `enable --relay` in all regions. It is refused if a destination has no direct link.")
  var relayOnly: Bool = false
  @Flag(help: "Undo `enable --share-credentials`, and disconnect the clients that depend on it. Replication continues.")
  var credentialsOnly: Bool = false
  @Flag(help: "Skip regions that cannot be reached, and change only the others.") var force = false
  @Flag(help: "Show the planned changes and the number of unreplicated messages, without changing anything.")
  var dryRun = false
  @OptionGroup var mesh: MeshOptions

  func validate() throws {
    guard regions.map({ Arguments.items([$0]).isEmpty }) != true else { throw ValidationError("--regions is empty") }
    guard !credentialsOnly || !relayOnly && !subscriptionsOnly && !syncOnly else {
      throw ValidationError(
        "--credentials-only cannot be combined with --relay-only, --subscriptions-only or --sync-only")
    }
    guard !relayOnly || !subscriptionsOnly && !syncOnly && regions == nil else {
      throw ValidationError("--relay-only cannot be combined with --subscriptions-only, --sync-only or --regions")
    }
    guard !subscriptionsOnly || !syncOnly && regions == nil else {
      throw ValidationError("--subscriptions-only cannot be combined with --sync-only or --regions")
    }
  }

  func run() async throws {
    ProgressLine.begin("Disabling replication", json: false)
    let namespace = try NamespaceName(namespace.name)
    var directory: RegionSet = try mesh.regionSet()
    let (admins, unavailable) = try await directory.regions(of: namespace, withIssuers: true)
    if let first = unavailable.first, !force {
      throw CommandFailure(lines: [first.reason, "Nothing was changed. If the region is gone, add --force."])
    }
    let all = admins.map(\.name) + unavailable.map(\.name)
    let named = regions.map { Arguments.items([$0]) } ?? all
    let leaving = named.map { name in admins.first { $0.endpoint.name == name && !all.contains(name) }?.name ?? name }
    if all.count > 1, let unknown = leaving.first(where: { !all.contains($0) }) {
      throw CommandFailure(
        "\(unknown.shown) is not a region of \(namespace); its regions are \(all.joined(separator: ", "))")
    }
    func others(of name: String) -> [String] { (leaving.contains(name) ? all : leaving).filter { $0 != name } }

    var changes: [RegionChange] = []
    if relayOnly {
      changes = try await RelayRemoval(turningOff: namespace, in: admins).changes
    } else if subscriptionsOnly {
      for admin in admins {
        if let change = try await admin.stoppingSubscriptions(of: namespace) { changes.append(change) }
      }
    } else if credentialsOnly {
      for admin in admins {
        changes += try await admin.stoppingCredentials(of: namespace, with: others(of: admin.name))
      }
    } else if syncOnly {
      for admin in admins {
        if let change = try await admin.stoppingSync(of: namespace, with: others(of: admin.name)) {
          changes.append(change)
        }
      }
    } else {
      let plan = try await LeavePlan(reading: admins, others: others, namespaces: [namespace])
      changes = plan.changes
      plan.backlogs.show()
      for note in plan.notes { print("Note: \(note)") }
    }
    for region in unavailable {
      print("Region \(region.name) was skipped. If it becomes reachable again, repeat this command to update it too.")
    }
    guard !dryRun else { return changes.showDryRun() }
    guard !changes.isEmpty else { return print("There is nothing to change.") }
    ChangedRegions.announce(admins.affected(by: changes))
    try await admins.apply(changes, progress: changes.show)
    guard !relayOnly else { return print("Relays are off. \(namespace) is replicated over direct links only.") }
    guard !subscriptionsOnly else {
      return print(
        "Subscriptions of \(namespace) are now replicated only on request. Existing copies were not deleted.")
    }
    let what = syncOnly ? "Policy sync" : credentialsOnly ? "Credential sharing" : "Replication"
    let skipped: [String] = unavailable.map(\.name)
    let reached: [String] = leaving.filter { !skipped.contains($0) }
    let stopped: [String] = reached.isEmpty ? admins.map(\.name) : reached
    let rest: String = skipped.isEmpty ? "" : ", but nothing was changed in \(skipped.joined(separator: ", "))"
    let peers: String = reached.isEmpty ? " with \(leaving.joined(separator: ", "))" : ""
    print(
      "\(what) of \(namespace)\(peers) has stopped in \(stopped.joined(separator: ", "))\(rest). No data was deleted.")
  }
}
