import Catalog
import Commands
import EventLoops
import Inputs
import MeshOperations

/// `meridian failover client-config`.
struct FailoverClientConfigCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "client-config",
    abstract: "Write the trust bundle and print the settings that clients need to fail over.",
    discussion: """
      Writes the CA certificates of the namespace's regions to one file, and connects
      to each region with it. Prints settings for each client library and framework.
      All regions must be reachable. No region is changed. A namespace with automatic
      failover gets shorter timeouts, so enable that first.

      With a shared address (`failover run --address`), clients get only that URL,
      credentials and ordinary settings. --language haproxy prints one file for all
      namespaces that have one, with an admin port for each: its port plus 1792.

      Without it, Java and Python get code that finds the active region. Rust, Flink,
      Spark and HAProxy then need --address.

      Example: meridian failover client-config acme/orders --token-file shop.token
      """)

  private static let languages: String = ClientLanguage.allCases.map(\.rawValue).joined(separator: ", ")

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
  @Option(help: ArgumentHelp("File to write the CA certificates to. An existing file is replaced.", valueName: "file"))
  var trustFile: PathArgument = PathArgument("all-regions.crt")
  @Option(
    help: ArgumentHelp("Path of the application's token in the settings. The file is not read.", valueName: "file"))
  var tokenFile: PathArgument = PathArgument("app.token")
  @Option(
    help: ArgumentHelp(
      "Address of HAProxy, if the namespace has no shared address. The default port is 6651, or 6650 without TLS.",
      valueName: "host:port"))
  var address: String?
  @Option(help: ArgumentHelp("Print only the settings for one of: \(Self.languages).", valueName: "language"))
  var language: String?
  @OptionGroup var options: FailoverOptions

  func validate() throws {
    _ = try balancer()
    guard let language else { return }
    guard ClientLanguage(rawValue: language) != nil else {
      throw ValidationError("invalid --language \(language.shown): expected one of \(Self.languages)")
    }
    guard !options.json else { throw ValidationError("--language cannot be combined with --json") }
  }

  private func balancer() throws -> HostText? {
    guard let address else { return nil }
    guard !address.contains("/"), !address.contains(",") else {
      throw ValidationError("invalid --address \(address.shown): expected one host:port, without a scheme")
    }
    do { return try HostText.read(address) } catch { throw ValidationError("invalid --address: \(error)") }
  }

  private func check(_ language: String, in setup: ClientSetup) throws {
    let store: String = "`meridian failover run \(setup.namespace) --to REGION --address \(address ?? "HOST:PORT")`"
    guard setup.balancerUrl != nil || setup.settings[language] != nil else {
      throw MeshError("--language \(language) needs a shared address: store one with \(store), or add --address")
    }
    guard setup.settings[language] != nil else { throw MeshError(lines: setup.warnings) }
    guard address != nil, setup.sharedAddress == nil else { return }
    let effect: String =
      ClientLanguage(rawValue: language)?.needsOneAddress == true
      ? "redirects bypass HAProxy" : "these settings ignore it"
    Output.note("The address is not stored, so \(effect). Store it with \(store).\n")
  }

  func run() async throws {
    let setup: ClientSetup = try await ClientSetup(
      of: NamespaceName(namespace.name), in: options.connect(), trustFile: trustFile.absolute,
      tokenFile: ClientSetup.TokenFile(path: tokenFile.path, absolute: tokenFile.absolute), balancer: balancer(),
      group: MultiThreadedEventLoopGroup.singleton)
    guard !options.json else { return try JSONOutput.print(setup) }
    func code(_ language: String) -> [String] {
      (setup.settings[language] ?? "").split(separator: "\n").map(String.init)
    }
    if let language {
      try check(language, in: setup)
      print(code(language))
    } else {
      let regions: String = setup.regions.map(\.name).joined(separator: ", ")
      if let file = setup.trustFile { print("Wrote the CA certificates of \(regions) to \(file)") }
      print("Service URL: \(setup.serviceUrl)")
      if let url = setup.adminUrl { print("Admin URL: \(url)") }
      if let url = setup.balancerUrl, url != setup.serviceUrl { print("Service URL through HAProxy: \(url)") }
      for one in ClientLanguage.allCases where setup.settings[one.rawValue] != nil {
        print(["", "\(one.title):"] + code(one.rawValue).map { "  \($0)" })
      }
    }
    for note in setup.notes where language == nil { print(["", note]) }
    for warning in setup.warnings { Output.note("Warning: \(warning)\n") }
  }
}
