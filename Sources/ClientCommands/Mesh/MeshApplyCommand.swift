import Commands
import EventLoops
import Glibc
import Mesh
import MeshOperations

/// `meridian mesh apply`.
struct MeshApplyCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "apply", abstract: "Make running regions match a mesh file.",
    discussion: """
      The mesh file describes the regions and namespaces. It names a region by its
      context. The command prints a plan, and asks before it changes anything. It
      never deletes a tenant, a namespace or a topic, and never undoes a failover.
      An interrupted run can be repeated. See docs/reference/mesh-file.md.

      Before it ends a replication, it waits up to 30 s for the existing backlog. A
      namespace that keeps a backlog, or has another problem, does not stop the others.

      Exit codes: 0 if the regions match, 2 if --dry-run finds changes to make, and
      1 after an error, if a region or a link is unreachable, or if a region is closed
      or has lost its vote.

      Keys under a namespace's `policies`:
      \(list(SettingsReader.policyKeys))

      `protection` has the field keep. `backup` has to and keyFile, and optionally keep,
      maxBacklog, location, endpoint, bucketRegion and credentialsFile, as in
      `meridian backup enable`. Only the value `off` removes either; --prune does not.

      Keys under a topic in `topicPolicies` and `globalTopicPolicies`:
      \(list(SettingsReader.topicPolicyKeys))

      Examples:
        meridian mesh apply mesh.yaml --dry-run
        meridian mesh apply mesh.yaml --yes --prune
      """)

  @Argument(help: ArgumentHelp("The mesh file, or - for standard input.", valueName: "file")) var file: PathArgument
  @Flag(help: "Show the plan without changing anything.") var dryRun: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Also remove the links, replication, policies and grants that the file lacks.") var prune: Bool = false
  @Flag(help: "End a replication even if its backlog has not arrived after 30 s. Those messages are never sent.")
  var allowLoss: Bool = false
  @Flag(help: "Print the result as JSON.") var json: Bool = false
  @Option(help: ArgumentHelp("Apply the file to the local mesh in this directory, not to contexts.", valueName: "dir"))
  var data: PathArgument?

  private static func list(_ keys: [String]) -> String {
    var lines: [String] = []
    for key in keys {
      if let last = lines.last, last.count + key.count < 78 {
        lines[lines.count - 1] += " \(key)"
      } else {
        lines.append("  \(key)")
      }
    }
    return lines.joined(separator: "\n")
  }

  func run() async throws { try await run(for: .apply) { $0 } }

  func run(for purpose: ApplyPurpose, adapting adapt: (Topology) throws -> Topology) async throws {
    let (operation, plan): (ApplyOperation, ApplyPlan)
    do { (operation, plan) = try await prepare(for: purpose, adapt) } catch {
      if json { try JSONOutput.print(ApplyReport(failure: error)) }
      throw error
    }
    var report: ApplyReport = ApplyReport(plan)
    say(report.planLines)
    if !dryRun, !plan.steps.isEmpty {
      let done: NIOLockedValueBox<[String]> = NIOLockedValueBox([])
      do {
        if !yes { try Confirmation.ask(for: "yes", "The plan changes the regions", or: "--yes") }
        try await carryOut(plan, with: operation, done)
        report.finish(done.withLockedValue { $0 })
      } catch {
        report.fail(error, after: done.withLockedValue { $0 })
      }
    }
    if json { try JSONOutput.print(report) }
    guard report.status.exitCode != .failure else { throw CommandFailure(lines: report.conclusion) }
    say(report.conclusion)
    if report.status.exitCode != .success { throw report.status.exitCode }
  }

  private func prepare(for purpose: ApplyPurpose, _ adapt: (Topology) throws -> Topology) async throws -> (
    ApplyOperation, ApplyPlan
  ) {
    let (spec, members): (MeshSpec, MeshMembers) = try await MeshFile(file: file, data: data).connect(json: json, adapt)
    var operation: ApplyOperation = ApplyOperation(spec, in: members)
    (operation.prunes, operation.allowsLoss, operation.purpose) = (prune, allowLoss, purpose)
    let plan: ApplyPlan = try await operation.plan()
    return (operation, plan)
  }

  private func carryOut(_ plan: ApplyPlan, with operation: ApplyOperation, _ done: NIOLockedValueBox<[String]>)
    async throws
  {
    let interrupt: LastWord = LastWord(grace: .zero) { "Interrupted. Repeat the command to finish it." }
    defer { interrupt.leaveToCommand() }
    ProgressLine.begin("Applying the plan", json: json)
    try await operation.run(plan) { progress in
      guard case .applied(let line) = progress else { return progress.show() }
      done.withLockedValue { $0.append(line) }
    }
  }

  private func say(_ lines: [String]) {
    for line in lines { json ? Output.note(line + "\n") : print(line) }
    fflush(nil)
  }
}
