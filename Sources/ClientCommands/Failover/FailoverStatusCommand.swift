import Catalog
import Commands
import Failover
import MeshOperations
import Statistics

/// `meridian failover status`.
struct FailoverStatusCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show the active region of a namespace, and any failover in progress.",
    discussion: """
      Also shows what each region does with clients, which differs while a region has
      not heard of a failover. The exit code does not depend on what is found.

      Example: meridian failover status acme/orders
      """)

  private struct Status: Encodable, Sendable {
    let namespace: NamespaceName
    /// The newest of the regions' records.
    let home: NamespaceHome
    let regions: [String: NamespaceHome]
    let unreachable: [String: String]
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
    let mesh = try await options.connect()
    let namespaces = try namespace.map { [try NamespaceName($0.name)] } ?? mesh.namespaces()
    let results = await namespaces.results { name in
      let survey = try await mesh.survey(of: name)
      return Status(
        namespace: name, home: survey.home, regions: survey.states.mapValues(\.home), unreachable: survey.unreachable)
    }
    let found = try results.map { try $0.get() }
    if options.json { return try namespace == nil ? JSONOutput.print(found) : JSONOutput.print(found[0]) }
    print(found.isEmpty ? ["No namespace is replicated."] : Array(found.map(lines).joined(separator: [""])))
  }

  private func lines(of status: Status) -> [String] {
    var table = Self.table
    var notes: [String] = status.unreachable.map { "Unreachable: \($0): \($1)" }.sorted()
    for name in Set(status.regions.keys).union(status.unreachable.keys).sorted() {
      guard let own = status.regions[name] else {
        table.add(name, "?", "?", "?")
        continue
      }
      let access = [ClientAccess.Client.producer, .consumer].map { Self.text(of: own.access(for: $0, in: name)) }
      table.add([name, "\(own.epoch)"] + access)
      if own != status.home { notes.append("\(name) has not heard of the latest change yet.") }
    }
    if let target = status.home.transition?.to {
      notes.append("To finish: meridian failover run \(status.namespace) --to \(target)")
      notes.append("To abandon: meridian failover cancel \(status.namespace)")
    }
    return ["\(status.namespace): \(status.home.statusText)"] + table.lines(tables.layout) + notes
      + status.home.takeoverLines(status.namespace)
  }

  private static func text(of access: ClientAccess) -> String {
    switch access {
    case .serve: "served"
    case .wait: "waiting"
    case .redirect(let region, _): "sent to \(region)"
    }
  }
}
