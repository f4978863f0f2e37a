import Commands
import EventLoops
import Glibc
import MeshHealth
import MeshOperations

/// `meridian mesh rebuild`.
struct MeshRebuildCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "rebuild", abstract: "Make a destroyed region a full member again, after it has started empty.",
    discussion: """
      Start the region with --closed first. The command joins it to the other regions
      and the witness, sets the regional policies of the file, refills and compares
      every namespace, restores the region's votes, and opens it to clients. Repeat it
      to continue after an interruption. See docs/guides/rebuild-a-region.md.

      Grants and policies come from the other regions, apart from the file's overrides.
      The command moves no namespace and deletes no copy. It refuses while the region
      is still the active one. If the region has a new CA, it stops before opening it:
      give applications the new trust file, and repeat the command.

      Example: meridian mesh rebuild mesh.yaml --region us
      """, keywords: ["restore", "refill"])

  @Argument(help: ArgumentHelp("The mesh file, or - for standard input.", valueName: "file")) var file: PathArgument
  @Option(help: ArgumentHelp("The region to rebuild, by its name in the file.", valueName: "region")) var region: String
  @Option(
    help: ArgumentHelp(
      "Other regions that are permanently lost. The sources send their messages too.", valueName: "names"))
  var lost: [String] = []
  @Option(help: ArgumentHelp("Regions to leave out.", valueName: "names")) var without: [String] = []
  @Option(
    help: ArgumentHelp(
      "Bytes per second that each source broker sends; 0 is unlimited (default: 32M).", valueName: "size"))
  var rate: SizeArgument?
  @Option(help: ArgumentHelp("How long to wait without progress before exiting with an error.", valueName: "duration"))
  var maxStall: String = "5m"
  @Flag(
    help:
      "Continue even if a transaction's verdict is unknown. It is listed, and may be restored in part. Also continue if a source has compacted away unacknowledged values."
  )
  var allowLoss: Bool = false
  @Flag(help: "Show the plan without changing anything.") var dryRun: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Option(help: ArgumentHelp("Rebuild a region of the local mesh in this directory, not a context.", valueName: "dir"))
  var data: PathArgument?

  func validate() throws {
    let named: [String] = [region] + Arguments.items(lost) + Arguments.items(without)
    guard Set(named).count == named.count else {
      throw ValidationError("a region may appear only once in --region, --lost and --without")
    }
    _ = try RegionTimeout.positive("--max-stall", maxStall)
  }

  func run() async throws {
    let (spec, members): (MeshSpec, MeshMembers) = try await MeshFile(file: file, data: data).connect(json: false)
    var operation: RebuildOperation = RebuildOperation(spec, of: region, in: members)
    (operation.lost, operation.omitted) = (Arguments.items(lost), Arguments.items(without))
    operation.bytesPerSecond = rate.map { Int64($0.bytes) }
    operation.allowsLoss = allowLoss
    operation.stallTimeout = try RegionTimeout.positive("--max-stall", maxStall)
    let plan: RebuildPlan = try await operation.plan()
    let name: String = plan.region.name
    say(["Rebuild \(name):"] + ApplyReport.summary(of: plan.steps).map { "  \($0)" } + plan.findings.flatMap(\.lines))
    say(lossWarning(of: plan))
    guard !dryRun else { return say(["Nothing was changed: this is a dry run."]) }
    if !yes { try Confirmation.ask(for: name, "\(name) will be rebuilt from the other regions", or: "--yes") }
    let interrupt: LastWord = LastWord(grace: .zero) { "Interrupted. Repeat the command to finish the rebuild." }
    let hasNotes: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
    let meter: NIOLockedValueBox<RefillMeter> = NIOLockedValueBox(RefillMeter())
    defer {
      interrupt.leaveToCommand()
      ProgressLine.end()
    }
    ProgressLine.begin("Rebuilding \(name)", json: false)
    try await operation.run(plan) { progress in
      if case .setup(.note) = progress { hasNotes.withLockedValue { $0 = true } }
      switch progress {
      // The plan has shown the details of each step.
      case .setup(.applied(let line)) where line.hasPrefix(" "): break
      case .setup(let step): step.show()
      case .refill(let step): meter.withLockedValue { $0.show(step) }
      }
    }
    let repairs: [String] = await survivorRepairs(after: plan)
    say(conclusion(of: plan, repairs: repairs, hasNotes: hasNotes.withLockedValue { $0 }))
  }

  /// The survivors can have received different amounts from the old region, and the rebuild refills none of them.
  private func survivorRepairs(after plan: RebuildPlan) async -> [String] {
    let regions: [RegionClient] = plan.survivors + [plan.region]
    let mesh: MeshClient = MeshClient(regions.map(\.endpoint), timeout: .seconds(5))
    defer { mesh.close() }
    let view: MeshView = await mesh.collector().view(nowMs: Clock.nowMs)
    return MessageLoss.repairs(of: view.losses.filter { $0.missingIn != plan.region.name })
  }

  private func conclusion(of plan: RebuildPlan, repairs: [String], hasNotes: Bool) -> [String] {
    let name: String = plan.region.name
    let moved: [String] = plan.namespaces.filter { ($0.activeRegion ?? name) != name }.map { "\($0.name)" }
    let count: String = Humanize.counted(plan.namespaces.count, "namespace")
    var lines: [String] = ["\(name) is open to clients, and has \(count) of the mesh."]
    if hasNotes { lines.append("The notes above say what was not restored or compared, or differs from the file.") }
    lines += Arguments.items(without).map {
      "Warning: \(name) lacks the messages of \($0) until \($0) returns. If it will not, repeat this with --lost \($0)."
    }
    lines += lossWarning(of: plan) + repairs
    lines.append("To check the mesh: meridian lag --until-ok")
    lines.append("To see what still differs from the file, run `meridian mesh apply` with --dry-run.")
    return lines
      + moved.prefix(10).map { "To make \(name) active, if you want to: meridian failover run \($0) --to \(name)" }
  }

  /// No region has these messages, so health cannot report them afterwards.
  private func lossWarning(of plan: RebuildPlan) -> [String] {
    let exposed: [String] = plan.namespaces.filter(\.mayHaveLostMessages).map { "\($0.name)" }
    let loss: String =
      "Warning: any message that the old \(plan.region.name) had not replicated is lost. That can affect "
      + "\(exposed.prefix(10).joined(separator: ", "))\(exposed.count > 10 ? " and \(exposed.count - 10) more" : "")."
    return exposed.isEmpty ? [] : [loss]
  }

  private func say(_ lines: [String]) {
    for line in lines { print(line) }
    fflush(nil)
  }
}
