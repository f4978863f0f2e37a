import Commands
import MeshHealth

/// `meridian links canary`.
struct CanaryCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "canary", abstract: "Measure end-to-end delivery with a periodic test message on each link.",
    discussion: """
      `meridian links list` and `meridian doctor` show the results.

      Example: meridian links canary enable
      """, subcommands: [Enable.self, Disable.self])

  struct Enable: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "enable", abstract: "Send a canary message every 5 seconds, and show the first result.",
      discussion: """
        It needs superuser permission in the source region only. The exit code is 1 if a region could not be changed.

        Example: meridian links canary enable us:eu
        """)
    @Argument(help: "Link, as from:to (default: all links, including those added later).") var link: String?
    @OptionGroup var options: LinkOptions

    func run() async throws { try await CanaryCommand.set(true, link, options) }
  }

  struct Disable: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "disable", abstract: "Stop sending canary messages.",
      discussion: "Example: meridian links canary disable us:eu")
    @Argument(help: "Link, as from:to (default: all links).") var link: String?
    @OptionGroup var options: LinkOptions

    func run() async throws { try await CanaryCommand.set(false, link, options) }
  }

  private static func set(_ isEnabled: Bool, _ link: String?, _ options: LinkOptions) async throws {
    let name: LinkName? = try link.map(LinksCommand.name)
    let change: CanaryChange = try await options.inspect { await CanaryChange(enabling: isEnabled, name, with: $0) }
    try options.print(change, or: change.lines)
    if !change.isComplete { throw ExitCode(1) }
  }
}
