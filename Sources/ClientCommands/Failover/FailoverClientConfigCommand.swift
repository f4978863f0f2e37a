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
      to each region with it. Prints a service URL with all regions, and settings for
      Java, Python, Go, Node.js and Spring Boot. All regions must be reachable. No
      region is changed. A namespace with automatic failover gets shorter timeouts, so
      enable that first.

      Rust, Flink, Spark and Pulsar's connectors need one address for all regions.
      --address adds a configuration for HAProxy and settings for Rust and Flink, and
      checks that every region's certificate has that name.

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
      "Address at which clients will reach HAProxy. The default port is 6651, or 6650 without TLS.",
      valueName: "host:port"))
  var address: String?
  @Option(help: ArgumentHelp("Print only the settings for one of: \(Self.languages).", valueName: "language"))
  var language: String?
  @OptionGroup var options: FailoverOptions

  func validate() throws {
    _ = try balancer()
    guard let language else { return }
    guard let known = ClientLanguage(rawValue: language) else {
      throw ValidationError("invalid --language \(language.shown): expected one of \(Self.languages)")
    }
    guard address != nil || !known.needsOneAddress else {
      throw ValidationError("--language \(language) needs --address, such as --address pulsar.example.com:6651")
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
      print(code(language))
    } else {
      let regions: String = setup.regions.map(\.name).joined(separator: ", ")
      if let file = setup.trustFile { print("Wrote the CA certificates of \(regions) to \(file)") }
      print("Service URL: \(setup.serviceUrl)")
      if let url = setup.balancerUrl { print("Service URL through HAProxy: \(url)") }
      for one in ClientLanguage.allCases where setup.settings[one.rawValue] != nil {
        print(["", "\(one.title):"] + code(one.rawValue).map { "  \($0)" })
      }
    }
    for note in setup.notes where language == nil { print(["", note]) }
    for warning in setup.warnings { Output.note("Warning: \(warning)\n") }
  }
}
