import AdminClient
import Commands
import MeshOperations

/// How a command finds the region that it talks to, and how it prints.
package struct AdminOptions: ParsableArguments {
  @Option(
    name: .customLong("admin-url"),
    help: ArgumentHelp(
      "Admin URL of the region. Separate several brokers with commas.",
      discussion: """
        If omitted, these are tried in order: MERIDIAN_ADMIN_URL, the selected context, the mesh running on this \
        machine, then http://localhost:8080.
        """,
      valueName: "url"))
  var adminURL: String?

  @OptionGroup var context: ContextOption
  @OptionGroup var localMesh: MeshDataOption

  @Flag(name: .long, help: "Print JSON.")
  package var json = false

  package init() {}

  /// The selected region.
  /// - Parameter url: replaces `--admin-url`.
  package func region(at url: String? = nil) throws -> RegionEndpoint {
    try RegionFinder.resolver(data: localMesh.data).region(.admin, url: url ?? adminURL, context: context.name)
  }

  /// Runs a body with a client for the region, and closes the client. `timeout` is for each call.
  /// - Parameter activity: the label of the progress line.
  @discardableResult
  func withSession<Result: Sendable>(
    _ activity: String? = nil, timeout: Duration = .seconds(30), _ body: (AdminSession) async throws -> Result
  ) async throws -> Result {
    let session = try AdminSession(region(), timeout: timeout)
    defer { session.close() }
    ProgressLine.begin(activity ?? "Waiting for the region", json: json)
    defer { ProgressLine.end() }
    return try await body(session)
  }
}
