import Catalog
import Commands
import Glibc
import Inputs
import MeshHealth
import MeshOperations

/// `meridian join`: connects regions that were started separately.
struct JoinCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "join", abstract: "Connect regions and replicate namespaces between them.",
    discussion: """
      Each region stores the address and the CA certificates of the others. A peer's
      CA is trusted only for that peer's link, so regions need not share a CA or a
      token key. The command needs a superuser credential for each region.

      It then tests every link in both directions. A namespace that a region lacks is
      created there with the policies and grants of the first region that has it;
      later policy changes are not copied (see `meridian replication enable`).

      The command can be repeated, for example to add a region or a namespace. It
      keeps addresses that an operator has set. `meridian leave` undoes it.

      A witness is joined like a region, but gets no tenants or namespaces.

      Examples:
        meridian join us eu --namespace acme/orders
        meridian join us=http://us:8080 eu=http://eu:8080 --namespace acme/orders
      """)

  @Argument(help: ArgumentHelp("Two or more regions, each a context name or NAME=ADMIN-URL.", valueName: "name=url"))
  var regions: [JoinedRegion] = []
  @Option(
    help: ArgumentHelp(
      "Namespace to replicate. Can be repeated.",
      discussion: """
        Default: \(JoinCommand.demoNamespace) if every region is given as NAME=ADMIN-URL; otherwise, no namespace \
        is replicated.
        """,
      valueName: "tenant/namespace"))
  var namespace: [NamespaceArgument] = []
  @Option(help: "Advertised listener that other regions connect to (default: mesh, if the brokers have it).")
  var listener: String?
  @Option(
    name: .customLong("link-url"),
    help: ArgumentHelp(
      "Address at which other regions reach a region, such as us=pulsar+ssl://us.example.com:6651. Can be repeated.",
      discussion: "Default: the TLS addresses that its brokers advertise.", valueName: "name=url"))
  var linkURLs: [LinkURL] = []
  @Flag(help: "Show the planned changes and the CA fingerprints, without changing anything.") var dryRun = false

  struct LinkURL: InputArgument {
    let region: RegionArgument

    init(reading argument: String) throws(InputError) { region = try RegionArgument(readingLinkURL: argument) }
  }

  /// Scripts written for release 0.1 rely on this default.
  private static let demoNamespace: String = "demo/orders"

  func validate() throws {
    guard regions.count > 1 else {
      throw ValidationError("specify two or more regions, each a context name or NAME=ADMIN-URL: meridian join us eu")
    }
    try JoinedRegion.requireDistinct(regions)
  }

  func run() async throws {
    ProgressLine.begin("Joining the regions", json: false)
    var namespaces = try namespace.names()
    var admins: [RegionClient] = []
    for region in regions {
      guard let admin = try await region.connect() else { throw region.unknownContext }
      admins.append(admin)
    }
    var hasWitness: Bool = false
    for admin in admins where !hasWitness { hasWitness = try await admin.witnesses().contains(admin.name) }
    if namespaces.isEmpty, !hasWitness, regions.allSatisfy({ $0.region.url != nil }) {
      namespaces = [try NamespaceName(Self.demoNamespace)]
      note("No --namespace was given, so \(Self.demoNamespace) is created if it is missing, and replicated.")
    }
    var operation: JoinOperation = JoinOperation(admins, namespaces: namespaces)
    (operation.listener, operation.linkURLs) = (listener, try linkURLsByCluster(admins))
    let plan: JoinPlan = try await operation.plan()
    for line in plan.authorityLines { print(line) }
    for finding in plan.findings {
      if finding.severity == .warning { Output.note("Warning: \(finding.text)\n") } else { note(finding.text) }
    }
    guard !dryRun else { return plan.changes.showDryRun() }

    ChangedRegions.announce(admins.affected(by: plan.changes))
    let notes: [String] = try await operation.run(plan) { $0.show() }
    let names = admins.map(\.name)
    let state = "\(names.joined(separator: " and ")) \(plan.changes.isEmpty ? "were already joined" : "are joined")"
    guard !namespaces.isEmpty else {
      print(state)
      if let witness = plan.witnesses.first {
        return note(
          "To let \(witness) vote: meridian failover auto enable TENANT/NAMESPACE --active REGION --witness \(witness)")
      }
      return note(
        "No --namespace was given. To replicate one: meridian replication enable TENANT/NAMESPACE --regions "
          + regions.map(\.name).joined(separator: ","))
    }
    print("\(state): \(namespaces.map(\.description).joined(separator: ", "))")
    for text in notes { note(text) }
  }

  private func linkURLsByCluster(_ admins: [RegionClient]) throws -> [String: String] {
    var urls: [String: String] = [:]
    for given in linkURLs.map(\.region) {
      let index = regions.firstIndex { $0.name == given.name } ?? admins.firstIndex { $0.name == given.name }
      guard let index else { throw ValidationError("--link-url \(given.name.shown) is not one of the regions to join") }
      guard urls[admins[index].name] == nil else {
        throw ValidationError("--link-url was specified twice for \(given.name)")
      }
      urls[admins[index].name] = given.url
    }
    return urls
  }

  private func note(_ text: String) { SetupProgress.note(text).show() }
}

extension SetupProgress {
  func show() {
    switch self {
    case .applied(let step):
      print(step)
      fflush(nil)
    case .note(let text):
      fflush(nil)
      Output.note("Note: \(text)\n")
    case .awaitingLinks: ProgressLine.step("Waiting for the links")
    }
  }
}
