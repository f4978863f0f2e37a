import Catalog
import Commands
import Failover
import MeshHealth
import MeshOperations
import Statistics

/// `meridian failover status`.
struct FailoverStatusCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show the active region of a namespace, and any failover in progress.",
    discussion: """
      Also shows what each region does with clients, which differs while a region has
      not heard of a failover, the shared address, and whether a failover would keep the
      message IDs. With automatic failover, shows what each voter knows, and the latest
      decisions. The exit code does not depend on what is found.

      Example: meridian failover status acme/orders
      """)

  private struct Status: Encodable, Sendable {
    let namespace: NamespaceName
    /// The newest of the regions' records.
    let home: NamespaceHome
    let regions: [String: NamespaceHome]
    let unreachable: [String: String]
    /// Nil if no region has a vote.
    let auto: AutoFailoverStatus?
    /// Nil if only a witness answers.
    var messageIds: MessageIDStatus?
    /// `host:port`; nil if no region has one.
    var sharedAddress: String?
    /// The regions that have stored another shared address, or none; nil if all agree.
    var regionsWithoutAddress: [String]?
  }

  @Argument(help: "Namespace, as tenant/namespace (default: all replicated namespaces).")
  var namespace: NamespaceArgument?
  @Flag(help: "Show every replicated namespace.") var all: Bool = false
  @OptionGroup var options: FailoverOptions
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table("REGION", "EPOCH", "PRODUCERS", "CONSUMERS")

  func validate() throws {
    guard !all || namespace == nil else { throw ValidationError("specify either a namespace or --all") }
  }

  func run() async throws {
    let mesh: FailoverMesh = try await options.connect()
    let found: [Status] = try await mesh.hasOnlyWitnesses ? askWitnesses(mesh) : askRegions(mesh)
    if options.json { return try namespace == nil ? JSONOutput.print(found) : JSONOutput.print(found[0]) }
    print(found.isEmpty ? ["No namespace is replicated."] : Array(found.map(lines).joined(separator: [""])))
  }

  private func askWitnesses(_ mesh: FailoverMesh) async throws -> [Status] {
    let name: NamespaceName? = try namespace.map { try NamespaceName($0.name) }
    let elections: [AutoFailoverStatus] = try await AutoFailoverStatus.witnessed(name, in: mesh)
    Output.note("Warning: no region responded, so this is only what the witness last heard\n")
    return try elections.compactMap { auto -> Status? in
      guard let vote = auto.latest else { return nil }
      return Status(
        namespace: try NamespaceName(vote.namespace), home: vote.home, regions: [:], unreachable: auto.unreachable,
        auto: auto)
    }
  }

  private func askRegions(_ mesh: FailoverMesh) async throws -> [Status] {
    let namespaces = try namespace.map { [try NamespaceName($0.name)] } ?? mesh.namespaces()
    let surveys: [FailoverSurvey] = try await namespaces.results { try await mesh.survey(of: $0) }.map { try $0.get() }
    let elections: [AutoFailoverStatus?] = try await AutoFailoverStatus.all(
      of: surveys, in: mesh, options.mesh.regionSet(), timeout: options.timeout.duration())
    return surveys.enumerated().map { index, survey in
      let address: SharedAddress? = survey.storedSharedAddress
      let others: [String] = survey.states.filter { $0.value.sharedAddress != address }.keys.sorted()
      return Status(
        namespace: namespaces[index], home: survey.home, regions: survey.states.mapValues(\.home),
        unreachable: survey.unreachable, auto: elections[index],
        messageIds: MessageIDStatus(of: namespaces[index], survey), sharedAddress: address?.description,
        regionsWithoutAddress: others.isEmpty ? nil : others)
    }
  }

  private func lines(of status: Status) -> [String] {
    var table = Self.table
    var notes: [String] = status.unreachable.map { "Unreachable: \($0): \($1)" }.sorted()
    for name in Set(status.regions.keys).union(status.unreachable.keys).sorted() {
      guard let own = status.regions[name] else {
        table.add(name, "?", "?", "?")
        continue
      }
      let vote: AutoFailoverState? = status.auto?.voters[name]
      let isFenced: Bool = vote.map { $0.needsLease && $0.leaseLeftMs <= 0 } == true
      let access: [String] = [ClientAccess.Client.producer, .consumer].map { client in
        let access: ClientAccess = own.access(for: client, in: name)
        if case .serve = access, isFenced { return "waiting" }
        return Self.text(of: access)
      }
      table.add([name, "\(own.epoch)"] + access)
      if own != status.home { notes.append("\(name) has not heard of the latest change yet.") }
    }
    if let target = status.home.transition?.to {
      notes.append("To finish: meridian failover run \(status.namespace) --to \(target)")
      notes.append("To abandon: meridian failover cancel \(status.namespace)")
    }
    if let address = status.sharedAddress {
      let gap: String? = status.regionsWithoutAddress.map {
        ", but not in \($0.joined(separator: ", ")); see `meridian lag`"
      }
      notes.append("Shared address: \(address)\(gap ?? "")")
    }
    notes += status.messageIds?.lines ?? []
    return ["\(status.namespace): \(status.home.statusText)"] + table.lines(tables.layout) + notes
      + status.home.takeoverLines(status.namespace, hasVoters: status.auto != nil)
      + (status.auto?.lines(TableLayout(width: tables.layout.width)) ?? [])
  }

  private static func text(of access: ClientAccess) -> String {
    switch access {
    case .serve: "served"
    case .wait: "waiting"
    case .redirect(let region, _): "sent to \(region)"
    }
  }
}
