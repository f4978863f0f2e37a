import AdminClient
import Commands
import Glibc
import Inputs
import MeshOperations
import Transport

/// `meridian context add`: checks and stores a context.
struct ContextAddCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Add a context, or replace the settings of an existing one.",
    discussion: """
      The context stores the paths of the files, not their content, so renewed tokens and certificates take effect \
      immediately. The files are checked, but the region is not contacted. The first context becomes the current one.

      Example: meridian context add us --admin-url https://us.example.com:8443 --token-file us.token --tls-trust ca.crt
      """)

  @Argument(help: "Name of the context. Use the region's name, so that multi-region commands can find the context.")
  var name: String
  @Option(
    name: .customLong("admin-url"),
    help: ArgumentHelp("Admin URL of the region. Separate several brokers with commas.", valueName: "url"))
  var adminURL: String
  @Option(
    name: .customLong("service-url"),
    help: ArgumentHelp("Pulsar URL of the region, for produce, consume and perf.", valueName: "url"))
  var serviceURL: String?
  @Option(help: ArgumentHelp("File that contains the token.", valueName: "file")) var tokenFile: PathArgument?
  @Option(help: ArgumentHelp("CA certificates to trust (PEM). Default: the system's CAs.", valueName: "file"))
  var tlsTrust: PathArgument?
  @Option(help: ArgumentHelp("Client certificate chain (PEM).", valueName: "file")) var tlsCert: PathArgument?
  @Option(help: ArgumentHelp("Private key of the client certificate (PEM).", valueName: "file"))
  var tlsKey: PathArgument?

  func validate() throws {
    guard (tlsCert == nil) == (tlsKey == nil) else {
      throw ValidationError("--tls-cert and --tls-key must be given together")
    }
    _ = try context()
  }

  func run() async throws {
    let context = try context()
    try await checkFiles(of: context)
    let (replaced, isCurrent) = try ContextCommand.file().update { stored in
      let replaced = try stored.add(context)
      return (replaced, stored.current == name)
    }
    print(
      "\(replaced == nil ? "Added" : "Updated") context \(name)." + (isCurrent ? " It is the current context." : ""))
    let settings: [(flag: String, value: KeyPath<StoredContext, String?>)] = [
      ("--service-url", \.serviceUrl), ("--token-file", \.tokenFile), ("--tls-trust", \.tlsTrust),
      ("--tls-cert", \.tlsCert), ("--tls-key", \.tlsKey),
    ]
    let dropped = settings.filter { replaced?[keyPath: $0.value] != nil && context[keyPath: $0.value] == nil }
    if !dropped.isEmpty {
      Output.note(
        """
        Note: these settings were removed because you did not specify them again: \
        \(dropped.map(\.flag).joined(separator: ", "))\n
        """)
    }
  }

  private func context() throws -> StoredContext {
    do { try StoredContext.checkName(name) } catch { throw ValidationError(error.description) }
    var context = StoredContext(
      name: name, adminUrl: try Arguments.read("--admin-url", adminURL, RegionAddress.admin.normalized))
    context.serviceUrl = try serviceURL.map {
      try Arguments.read("--service-url", $0, RegionAddress.service.normalized)
    }
    // MERIDIAN_TOKEN names a file in this form.
    context.tokenFile = tokenFile.map { PathArgument(String($0.path.trimmingPrefix("file://"))).absolute }
    (context.tlsTrust, context.tlsCert, context.tlsKey) = (tlsTrust?.absolute, tlsCert?.absolute, tlsKey?.absolute)
    return context
  }

  /// Loads the files as a command would.
  private func checkFiles(of context: StoredContext) async throws {
    // Every JSON Web Token starts with these letters. The usual error would print it.
    if let given = tokenFile?.path, given.hasPrefix("eyJ"), access(given, F_OK) != 0 {
      throw CommandFailure("--token-file expects the path of a file, not the token itself")
    }
    for case let path? in [context.tokenFile, context.tlsTrust, context.tlsCert, context.tlsKey] {
      var status = stat()
      if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
        throw CommandFailure(
          """
          \(path.shown) is not a regular file; a context cannot use a pipe or device, because each command reads \
          the file again
          """)
      }
    }
    let identity = try context.endpoint().identity
    do {
      _ = try await identity.credential?.proof()
    } catch {
      throw CommandFailure("--token-file: \(error)")
    }
    if identity.tls != TLSConfiguration() { _ = try TLSContext(identity.tls, role: .client) }
  }
}
