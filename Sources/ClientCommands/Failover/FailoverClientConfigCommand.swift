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
      Java, Python and Go. All regions must be reachable. No region is changed.
      A namespace with automatic failover gets shorter timeouts, so enable that first.

      Example: meridian failover client-config acme/orders --token-file shop.token
      """)

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
  @Option(help: ArgumentHelp("File to write the CA certificates to. An existing file is replaced.", valueName: "file"))
  var trustFile: PathArgument = PathArgument("all-regions.crt")
  @Option(
    help: ArgumentHelp("Path of the application's token in the settings. The file is not read.", valueName: "file"))
  var tokenFile: PathArgument = PathArgument("app.token")
  @Option(help: ArgumentHelp("Print only the source code for java, python or go.", valueName: "language"))
  var language: String?
  @OptionGroup var options: FailoverOptions

  func validate() throws {
    guard let language else { return }
    guard ClientLanguage(rawValue: language) != nil else {
      throw ValidationError("invalid --language \(language.shown): expected java, python or go")
    }
    guard !options.json else { throw ValidationError("--language cannot be combined with --json") }
  }

  func run() async throws {
    let setup: ClientSetup = try await ClientSetup(
      of: NamespaceName(namespace.name), in: options.connect(), trustFile: trustFile.absolute,
      tokenFile: tokenFile.path,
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
      for name in ClientLanguage.allCases.map(\.rawValue) {
        print(["", "\(name.prefix(1).uppercased())\(name.dropFirst()):"] + code(name).map { "  \($0)" })
      }
    }
    for note in setup.notes where language == nil { print(["", note]) }
    for warning in setup.warnings { Output.note("Warning: \(warning)\n") }
  }
}
