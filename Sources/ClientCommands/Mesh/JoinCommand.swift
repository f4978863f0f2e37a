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
    if namespaces.isEmpty, regions.allSatisfy({ $0.region.url != nil }) {
      namespaces = [try NamespaceName(Self.demoNamespace)]
      note("No --namespace was given, so \(Self.demoNamespace) is created if it is missing, and replicated.")
    }
    var admins: [RegionAdmin] = []
    for region in regions {
      guard let admin = try await region.connect() else { throw region.unknownContext }
      admins.append(admin)
    }
    try RegionAdmin.requireDistinct(admins)
    let joiner = RegionJoiner(regions: admins, namespaces: namespaces)
    let plan = try await joiner.plan(listener: listener, linkURLs: linkURLsByCluster(admins))
    for (region, authority) in plan.authorities {
      print("CA of \(region): \(authority.subject.shown), SHA-256 \(authority.fingerprint)")
    }
    for text in plan.notes { note(text) }
    guard !dryRun else { return plan.changes.showDryRun() }

    try await admins.apply(plan.linkChanges, progress: plan.changes.show)
    try require(await joiner.checkLinks(withNamespaces: false), "No namespace was changed.")
    for text in await joiner.relayNotes() { note(text) }
    let names = admins.map(\.name)
    let state = "\(names.joined(separator: " and ")) \(plan.changes.isEmpty ? "were already joined" : "are joined")"
    guard !namespaces.isEmpty else {
      print(state)
      return note(
        "No --namespace was given. To replicate one: meridian replication enable TENANT/NAMESPACE --regions "
          + regions.map(\.name).joined(separator: ","))
    }
    try await admins.apply(plan.namespaceChanges, progress: plan.changes.show)
    try require(await joiner.checkLinks(withNamespaces: true), "The changes were kept.")
    ProgressLine.step("Waiting for the links")
    try require(await joiner.awaitLinks(), "The changes were kept.")
    print("\(state): \(namespaces.map(\.description).joined(separator: ", "))")
    for notice in await joiner.retentionNotices() { note(notice.description) }
  }

  private func linkURLsByCluster(_ admins: [RegionAdmin]) throws -> [String: String] {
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

  private func require(_ faults: [String], _ state: String) throws {
    guard !faults.isEmpty else { return }
    fflush(nil)
    let remedy = """
      \(state) Fix the problem and run the command again. To connect to a region at a different address, use \
      --link-url.
      """
    throw CommandFailure(lines: faults + [remedy])
  }

  private func note(_ text: String) {
    fflush(nil)
    Output.note("Note: \(text)\n")
  }
}
