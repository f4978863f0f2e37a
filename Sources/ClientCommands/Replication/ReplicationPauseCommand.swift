import Catalog
import Commands
import Inputs
import Statistics

/// The link, namespace or topic that is paused or resumed.
struct PauseTarget: AdminTarget {
  /// A namespace or a topic. A topic's short name is refused, because it could be meant as a region.
  struct Name: InputArgument {
    let parameter: (String, String)

    init(reading argument: String) throws(InputError) {
      switch argument.count(where: { $0 == "/" }) {
      case 0:
        throw InputError(
          "invalid namespace or topic \(argument.shown)",
          write: "tenant/namespace, tenant/namespace/topic or --to REGION")
      case 1: parameter = ("namespace", try NamespaceArgument(reading: argument).name)
      default: parameter = ("topic", try TopicArgument(reading: argument).name)
      }
    }
  }

  @OptionGroup var options: AdminOptions
  @Argument(help: "Namespace (tenant/namespace) or topic (tenant/namespace/topic). Omit it for the whole link.")
  var name: Name?
  @Option(
    help: ArgumentHelp("Destination region (default: all destinations of the namespace or topic).", valueName: "region")
  )
  var to: String?

  var path: String { ReplicationPauses.route }

  func send(_ method: AdminSession.Method, _ extra: [(String, String)] = [], in session: AdminSession) async throws
    -> PauseOutcome
  {
    let scope: [(String, String)] = [name?.parameter, to.map { ("to", $0) }].compactMap { $0 }
    guard !scope.isEmpty else { throw ValidationError("specify a namespace, a topic or --to REGION") }
    let body: [UInt8] = try await session.answer(AdminCall(method: method, path: path, query: scope + extra)).body
    return try PolicyJSON.decode(PauseOutcome.self, from: body, what: "answer")
  }
}

/// `meridian replication pause`.
struct ReplicationPauseCommand: AdminVerb {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "pause", abstract: "Stop sending the messages of a link, namespace or topic from this region.",
    discussion: """
      Messages stay in the replication backlog until `meridian replication resume`, even if
      brokers restart. Messages of non-persistent topics are dropped. Replication into this
      region continues.

      Example: meridian replication pause acme/orders --to eu --reason "eu maintenance"
      """)

  @OptionGroup var target: PauseTarget
  @Option(help: ArgumentHelp("Reason to show with the pause, at most 200 bytes.", valueName: "text")) var reason:
    String?
  @Flag(help: "Pause even if producers then wait for a replication quorum.") var force: Bool = false

  func run(_ session: AdminSession) async throws {
    let outcome: PauseOutcome = try await target.send(
      .post, [("reason", reason ?? ""), ("force", "\(force)")], in: session)
    guard !target.options.json, outcome.pause != nil else { return try JSONOutput.print(outcome) }
    Output.lines(outcome.pauseLines)
    for warning in outcome.warnings { Output.note("Warning: \(warning)\n") }
  }
}

/// `meridian replication resume`.
struct ReplicationResumeCommand: AdminVerb {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "resume", abstract: "End a replication pause in this region, and send the backlog.",
    discussion: """
      Removes the pause that has the same name and --to, and lists the other pauses that still
      apply. Fails if there is no such pause but others apply.

      Example: meridian replication resume acme/orders --to eu
      """)

  @OptionGroup var target: PauseTarget

  func run(_ session: AdminSession) async throws {
    let outcome: PauseOutcome = try await target.send(.delete, in: session)
    if target.options.json {
      try JSONOutput.print(outcome)
    } else {
      Output.lines(outcome.resumeLines)
    }
    guard outcome.changed || outcome.others.isEmpty else {
      throw CommandFailure("nothing was resumed: no pause in \(outcome.region) has exactly this name and destination")
    }
  }
}

/// `meridian replication pauses`.
struct ReplicationPausesCommand: AdminVerb {
  static let configuration: CommandConfiguration = .verb(
    "pauses", "List the replication pauses of this region.", example: "replication pauses")

  @OptionGroup var target: RegionTarget

  func run(_ session: AdminSession) async throws {
    let body: [UInt8] = try await session.answer(.get(ReplicationPauses.route)).body
    let all: ReplicationPauses = try PolicyJSON.decode(ReplicationPauses.self, from: body, what: "answer")
    if target.options.json { return try JSONOutput.print(all) }
    if all.pauses.isEmpty { Output.line("No replication is paused in \(all.region).") }
    Output.lines(all.pauses.flatMap { ["PAUSED: \($0.summary).", $0.remedy(in: all.region)] })
  }
}
