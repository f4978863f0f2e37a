import Catalog
import Commands
import Failover
import Inputs
import MeshHealth
import MeshOperations

/// `meridian leave`: undoes `meridian join`.
struct LeaveCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leave", abstract: "Stop replication between regions, without deleting data.",
    discussion: """
      If you specify several regions, they stop replicating to each other. With one region, it
      leaves the regions in --from, or all of its peers; these remain joined.

      Without --namespace, the regions also remove each other's cluster records and
      CAs, which closes their links. Topics, messages and subscriptions stay in every
      region. The command reports the messages that were not yet replicated; to leave
      none, stop the producers and run `meridian lag --until-ok` first.

      Examples:
        meridian leave us eu --namespace acme/orders
        meridian leave us eu
        meridian leave ap --from us --from eu --force
      """)

  @Argument(help: ArgumentHelp("Regions, each a context name or NAME=ADMIN-URL.", valueName: "name=url"))
  var regions: [JoinedRegion] = []
  @Option(
    help: ArgumentHelp(
      "Region to stop replicating with. Can be repeated; the --from regions stay joined to each other.",
      discussion: """
        If you specify only one region, the default is all regions joined to it, which are reached through stored \
        contexts of the same name.
        """, valueName: "name=url"))
  var from: [JoinedRegion] = []
  @Option(
    help: ArgumentHelp("Stop replicating only this namespace. Can be repeated.", valueName: "tenant/namespace"))
  var namespace: [NamespaceArgument] = []
  @Flag(help: "Skip regions that are unreachable or have no stored context, and change only the other regions.")
  var force = false
  @Flag(help: "Show the planned changes and the number of unreplicated messages, without changing anything.")
  var dryRun = false

  /// A region that takes part; without `admin` it is skipped.
  private struct Member {
    let name: String
    let admin: RegionClient?
  }

  func validate() throws {
    guard !regions.isEmpty else {
      throw ValidationError("specify the regions, each a context name or NAME=ADMIN-URL: meridian leave us eu")
    }
    try JoinedRegion.requireDistinct(regions + from)
  }

  func run() async throws {
    ProgressLine.begin("Separating the regions", json: false)
    let namespaces = try namespace.names()
    let leaving = try await members(regions)
    let staying = from.isEmpty && leaving.count == 1 ? try await peers(of: leaving[0]) : try await members(from)
    let all = leaving + staying
    guard all.count > 1 else { return print("\(leaving[0].name) is not joined with any region.") }
    let admins = all.compactMap(\.admin)
    guard !admins.isEmpty else { throw CommandFailure("none of the regions can be reached; nothing was changed") }
    try RegionClient.requireDistinct(admins)
    try await requireKnown(all.filter { $0.admin == nil }.map(\.name), to: admins)

    // With --from, the regions on each side remain joined with each other.
    func others(of name: String) -> [String] {
      let group = staying.isEmpty || staying.contains { $0.name == name } ? leaving : staying
      return group.map(\.name).filter { $0 != name }
    }
    let plan = try await LeavePlan(reading: admins, others: others, namespaces: namespaces)
    report(plan.backlogs, skipped: all.filter { $0.admin == nil }.map(\.name))
    for note in plan.notes { print("Note: \(note)") }
    guard !dryRun else { return plan.changes.showDryRun() }
    guard !plan.changes.isEmpty else { return print("There is nothing to change.") }
    ChangedRegions.announce(admins.affected(by: plan.changes))
    try await admins.apply(plan.changes, progress: plan.changes.show)
    let scope = namespaces.isEmpty ? "" : " of \(namespaces.map(\.description).joined(separator: ", "))"
    let sides =
      staying.isEmpty ? leaving.map(\.name) : [leaving, staying].map { $0.map(\.name).joined(separator: ", ") }
    print("Replication\(scope) between \(sides.joined(separator: " and ")) has stopped. No data was deleted.")
  }

  private func members(_ arguments: [JoinedRegion]) async throws -> [Member] {
    var members: [Member] = []
    for argument in arguments {
      var admin: RegionClient?
      do {
        admin = try await argument.connect()
        guard admin != nil || force else {
          throw ValidationError("\(argument.unknownContext). If the region is gone, add --force")
        }
      } catch let error as RegionClient.Unreachable {
        guard force else {
          throw CommandFailure(
            lines: ["\(error)", "Nothing was changed. If the region is gone, add --force to change only the others."])
        }
      }
      members.append(Member(name: admin?.name ?? argument.name, admin: admin))
    }
    return members
  }

  /// The clusters that a region has records of, each through the context of the same name.
  private func peers(of member: Member) async throws -> [Member] {
    guard let admin = member.admin else {
      throw CommandFailure(
        "cannot ask region \(member.name) which regions it is joined to; list those regions with --from")
    }
    let names = try await admin.otherMembers()
    let remedy = "list the regions that \(member.name) is joined to with --from CONTEXT or --from NAME=URL"
    if !force, let missing = try names.first(where: { try RegionFinder.region(named: $0) == nil }) {
      throw CommandFailure("there is no context for peer \(missing.shown); \(remedy), or add --force if it is gone")
    }
    let peers = try await members(names.map(JoinedRegion.init(context:)))
    for (name, peer) in zip(names, peers) where peer.name != name {
      throw CommandFailure("context \(name) points to region \(peer.name); \(remedy)")
    }
    return peers
  }

  /// A skipped region cannot report its cluster name, so a mistyped or different name would silently change nothing.
  private func requireKnown(_ skipped: [String], to admins: [RegionClient]) async throws {
    var known: Set<String> = []
    for admin in admins { known.formUnion(try await admin.otherMembers()) }
    known.subtract(admins.map(\.name))
    guard !known.isEmpty, let unknown = skipped.first(where: { !known.contains($0) }) else { return }
    Output.note(
      "Note: no reachable region has a cluster \(unknown.shown). The known clusters are "
        + "\(known.sorted().joined(separator: ", ")); specify an unreachable region by its cluster name.\n")
  }

  private func report(_ backlogs: [LeavePlan.Backlog], skipped: [String]) {
    backlogs.show()
    for name in skipped {
      print(
        """
        Region \(name) was skipped, so its replication backlog is unknown. If it becomes reachable again, repeat \
        this command to update it too.
        """
      )
    }
    if !skipped.isEmpty { print(RefillPlan.staleTableWarning) }
  }
}

extension [LeavePlan.Backlog] {
  /// Prints what is not replicated yet, for each namespace and direction.
  func show() {
    for backlog in self {
      let state =
        switch backlog.messages {
        case nil: "the number of messages not yet replicated is unknown"
        case 0?: "all messages are replicated"
        case let count?: "\(count) message\(count == 1 ? "" : "s") not yet replicated"
        }
      print("\(backlog.namespace) \(backlog.from):\(backlog.to): \(state)")
    }
    if contains(where: { $0.messages != 0 }) {
      print(
        "This abandons \(contains { $0.messages == nil } ? "at least " : "")\(Humanize.counted(compactMap(\.messages).reduce(0, &+), "message")) of backlog. "
          + "Unreplicated messages stay in their own region, for as long as its retention or a subscription keeps them."
      )
    }
  }
}
