import Catalog
import Commands
import Inputs
import MeshHealth

/// `meridian links`: the connections between regions.
struct LinksCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "links", abstract: "Inspect and test the replication links between regions.",
    discussion: "Example: meridian links show us:eu",
    subcommands: [List.self, Show.self, Test.self, CanaryCommand.self])

  struct List: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "list", abstract: "List the links of all regions, with their state, round trip and window.",
      discussion: """
        A region or broker that does not answer is shown as unknown. The exit code is 1 only if no region answers.

        Example: meridian links list --context us --context eu
        """)
    @OptionGroup var options: LinkOptions
    @OptionGroup var tables: TableOptions = TableOptions(LinkScreen.table(hasCanaries: true))

    func run() async throws {
      let survey: LinkSurvey = try await options.inspect { await $0.survey() }
      try options.print(survey, or: LinkScreen.list(survey, nowMs: Clock.nowMs(), layout: tables.layout))
      if survey.regions.isEmpty { throw ExitCode(1) }
    }
  }

  struct Show: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "show", abstract: "Show a link's history, certificates and last error, and what to do next.",
      discussion: "Example: meridian links show us:eu")
    @Argument(help: "Link, as from:to.") var link: String
    @OptionGroup var options: LinkOptions

    func run() async throws {
      let name: LinkName = try LinksCommand.name(link)
      let survey: LinkSurvey = try await options.inspect { await $0.survey() }
      if let found = survey.links.first(where: { $0.name == name }) {
        return try options.print(found, or: LinkScreen.show(found))
      }
      let known: String = survey.links.map { "\($0.name)" }.joined(separator: ", ")
      throw CommandFailure(
        lines: ["no region reported the link \(name); known links: \(known.isEmpty ? "none" : known)"]
          + survey.unreached(source: name.from).map(\.description))
    }
  }

  struct Test: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "test", abstract: "Open a new connection from each broker of a link's source, and report each step.",
      discussion: """
        Tests DNS, TCP, TLS, authentication and topic lookup with the link's own settings. It publishes nothing, and \
        does not interrupt replication. It needs superuser permission in the source region.

        Example: meridian links test us:eu

        Exit code: 0 if all tests passed, 1 if a step failed, 3 if a broker or region could not be tested or there is \
        no link.
        """)
    @Argument(help: "Link, as from:to (default: all direct links).") var link: String?
    @Option(help: "Namespace to look up, as tenant/namespace (default: up to 20 that use the link).")
    var namespace: NamespaceArgument?
    @OptionGroup var options: LinkOptions

    func run() async throws {
      let name: LinkName? = try link.map(LinksCommand.name)
      let only: NamespaceName? = try namespace.map { try NamespaceName($0.name) }
      let report: LinkTestReport = try await options.inspect { await $0.test(name, namespace: only) }
      try options.print(report, or: report.lines)
      if report.exitCode != 0 { throw ExitCode(report.exitCode) }
    }
  }

  static func name(_ text: String) throws -> LinkName {
    guard let name = LinkName(text) else {
      throw ValidationError("invalid link \(text.shown): expected two regions as from:to, such as us:eu")
    }
    return name
  }
}
