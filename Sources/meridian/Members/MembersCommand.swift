import ClientCommands
import Commands
import Members
import MeshHealth

/// `meridian members`.
struct MembersCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "members", abstract: "List the processes that a region expects, and remove retired ones.",
    discussion: """
      A process is expected from its first start until you remove it. With --metadata-store-url, these commands ask etcd \
      directly, and work while the brokers are down.
      Example: meridian members list
      """, subcommands: [List.self, Remove.self, Expect.self])

  struct List: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "list", "List the etcd members, bookies, brokers and proxies.", example: "members list")

    private static let table = Table("KIND", "NAME", "VERSION", "STATE", "PROBLEM")

    @OptionGroup var options: MemberOptions
    @Flag(help: "Print only the short names of the members that are down.") var down: Bool = false
    @Flag(help: "Exit with 1 unless every expected member is up, and no broker accepts revoked tokens.") var check:
      Bool = false
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    func run() async throws {
      var list: MemberList = try await options.withMembers { try await $0.list() }
      // Some etcd releases show their status only to root, which says nothing about the region's health.
      let isDenied: Bool = list.etcdProblem?.hasPrefix(MemberList.denied) == true
      if isDenied { Output.note("Warning: etcd's members are not listed or checked: \(list.etcdProblem ?? "")\n") }
      let unread: [String] = [isDenied ? nil : list.etcdProblem, list.metadataProblem].compactMap { $0 }
      let isWhole: Bool = list.shortages.isEmpty && list.members.allSatisfy { $0.state == .up }
      if down { list.members.removeAll { !$0.isDown } }
      if options.remote.json {
        try JSONOutput.print(list)
      } else if down {
        Output.lines(list.members.map(\.shortName))
      } else {
        var table: Table = Self.table
        for member in list.members {
          table.add("\(member.kind)", member.name, member.version ?? "-", "\(member.state)", member.problem ?? "-")
        }
        for shortage in list.shortages {
          table.add(
            "\(shortage.kind)", "-", "-", "missing", "only \(shortage.known) of \(shortage.expected) have started")
        }
        table.print(tables.layout)
        Output.lines(
          list.etcdAlarms.map { "etcd has raised the alarm \($0); `meridian etcd members` shows the remedy." })
        Output.lines((list.acceptRevokedTokens ?? []).map { "broker \($0) accepts revoked tokens; upgrade it." })
      }
      guard unread.isEmpty else { throw CommandFailure(lines: ["the list is incomplete:"] + unread) }
      if check, !isWhole || list.acceptRevokedTokens != nil { throw ExitCode(1) }
    }
  }

  struct Remove: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "remove", "Stop expecting a broker or proxy that you have stopped permanently.",
      example: "members remove broker-3")

    @OptionGroup var options: MemberOptions
    @Argument(help: "Name of the member, or the first label of its host name.") var member: String

    func run() async throws {
      let found: Member? = try await options.withMembers { members in
        let found: Member? = try await members.list().member(named: member)
        try await members.remove(member)
        return found
      }
      if options.remote.json { return try JSONOutput.print(["removed": found != nil]) }
      Output.line(
        found.map { "\($0.kind) \($0.name) is no longer expected" } ?? "\(member) is not a member; nothing was changed")
    }
  }

  struct Expect: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "expect", abstract: "Set how many bookies, brokers and proxies the region should have.",
      discussion: """
        Fewer members fail `meridian doctor`. Missing brokers and proxies beyond the number are forgotten, so a pod can \
        return under another name. Compose sites and the Helm chart run this command themselves.
        Example: meridian members expect --brokers 2 --proxies 2
        """)

    @OptionGroup var options: MemberOptions
    @Option(help: "Number of bookies.") var bookies: Int?
    @Option(help: "Number of brokers.") var brokers: Int?
    @Option(help: "Number of proxies.") var proxies: Int?

    func run() async throws {
      let counts: [Member.Kind: Int] = [Member.Kind.bookie: bookies, .broker: brokers, .proxy: proxies].compactMapValues
      { $0 }
      guard !counts.isEmpty else { throw ValidationError("specify --bookies, --brokers or --proxies") }
      try await options.withMembers { try await $0.expect(counts) }
    }
  }
}
