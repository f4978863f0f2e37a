import ClientCommands
import Commands
import EtcdCluster
import FoundationEssentials
import Inputs
import MeshHealth
import Transport

/// `meridian etcd`.
struct EtcdCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "etcd", abstract: "Run, inspect and repair the etcd cluster of a region.",
    discussion: "Example: meridian etcd members \(example)",
    subcommands: [List.self, Replace.self, Defragment.self, ClearAlarm.self, EtcdRunCommand.self, Ready.self])

  private static let example: String = "--metadata-store-url etcd://127.0.0.1:2379"

  struct List: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "members", "List the members and alarms; this works without a quorum.", example: "etcd members \(example)")

    private static let table = Table("NAME", "ID", "VERSION", "SIZE", "IN USE", "STATE")

    @OptionGroup var store: StoreOptions
    @Flag(help: "Print JSON.") var json: Bool = false
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    func run() async throws {
      let etcd: EtcdAdmin = try store.etcd()
      let view: EtcdView = try await etcd.view()
      if json { return try JSONOutput.print(view) }
      var table: Table = Self.table
      for member in view.members {
        let role: String = member.status?.isLeader == true ? "leader" : member.isLearner ? "learner" : "follower"
        let figures: [String] =
          member.status.map { [$0.version, size($0.bytes), size($0.bytesInUse)] } ?? ["-", "-", "-"]
        table.add([member.name, member.id] + figures + [view.problem(of: member) ?? role])
      }
      table.print(tables.layout)
      if view.hasSpaceAlarm { Output.line("Alarm NOSPACE: run `meridian etcd clear-alarm`, or raise the quota.") }
      guard view.hasCorruptionAlarm else { return }
      let remedies: [String]? = try? await etcd.corruptionRemedies(in: view)
      for remedy in remedies ?? ["failed to ask etcd which member is damaged; repeat this when it has a quorum"] {
        Output.line("Alarm CORRUPT: \(remedy).")
      }
    }
  }

  struct Replace: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "replace", abstract: "Give a member with damaged data a new identity.",
      discussion: """
        The other members must have a quorum. At its next start with `meridian etcd run`, the member sets its data aside \
        and copies theirs. A member with an empty volume does not need this command.
        Example: meridian etcd replace etcd-2 \(example)
        """)

    @OptionGroup var store: StoreOptions
    @Argument(help: "Name or ID of the member.") var member: String

    func run() async throws {
      let etcd: EtcdAdmin = try store.etcd()
      ProgressLine.begin("Replacing the member", json: false)
      var view: EtcdView = try await etcd.view()
      let replaced: EtcdMember = try view.member(named: member)
      try await etcd.replace(replaced, in: view)
      Output.line("\(member) has a new identity, and rejoins at its next start")
      view.members.removeAll { $0.id == replaced.id }
      if view.hasCorruptionAlarm { try await clearCorruptionAlarm(etcd, in: view) }
    }
  }

  struct Defragment: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "defragment", "Free unused space, one member at a time; all members must be up to date.",
      example: "etcd defragment \(example)")

    @OptionGroup var store: StoreOptions

    func run() async throws { try await defragment(store.etcd()) }
  }

  struct ClearAlarm: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "clear-alarm",
      "End a replaced member's corruption alarm, or a space alarm; that can discard etcd's history and defragment.",
      example: "etcd clear-alarm \(example)")

    @OptionGroup var store: StoreOptions

    func run() async throws {
      let etcd: EtcdAdmin = try store.etcd()
      let view: EtcdView = try await etcd.view()
      if view.hasCorruptionAlarm { try await clearCorruptionAlarm(etcd, in: view) }
      guard view.hasSpaceAlarm else { return Output.line("etcd has no space alarm") }
      do { try await etcd.disarmSpaceAlarm() } catch {
        try await etcd.compact()
        try await defragment(etcd)
        try await etcd.disarmSpaceAlarm()
      }
      Output.line("the space alarm is cleared")
    }
  }

  struct Ready: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "ready", "Exit with 0 if a member is part of a quorum, even during a space alarm.", example: "etcd ready")

    @Option(help: "Metrics URL of the member.") var url: String = "http://127.0.0.1:2381"
    @Option(help: ArgumentHelp("File to create on success, for `etcd run --new-cluster-unless`.", valueName: "file"))
    var touch: PathArgument?

    func run() async throws {
      guard let member = EtcdURL(url) else {
        throw ValidationError("invalid --url \(url.shown): expected e.g. http://127.0.0.1:2381")
      }
      do { try await member.requireReady() } catch {
        throw CommandFailure("etcd is not ready: \(ErrorText.describe(error))")
      }
      if let touch, !FileManager.default.fileExists(atPath: touch.path) {
        try Data().write(to: URL(fileURLWithPath: touch.path))
      }
    }
  }

  private static func size(_ bytes: Int64) -> String { Humanize.bytes(Double(bytes)) }

  private static func clearCorruptionAlarm(_ etcd: EtcdAdmin, in view: EtcdView) async throws {
    try await etcd.disarmReplacedMembers(in: view)
    let remedies: [String] = try await etcd.corruptionRemedies(in: view)
    guard remedies.isEmpty else { throw CommandFailure(lines: ["etcd still has the alarm CORRUPT:"] + remedies) }
    Output.line("the corruption alarm is cleared")
  }

  private static func defragment(_ etcd: EtcdAdmin) async throws {
    ProgressLine.begin("Defragmenting", json: false)
    try await etcd.defragment { Output.line("\($0): defragmented from \(size($1)) to \(size($2))") }
  }
}
