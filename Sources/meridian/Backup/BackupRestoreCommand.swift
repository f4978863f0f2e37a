import AdminClient
import Backup
import Catalog
import ClientCommands
import Commands
import EventLoops
import Glibc
import MeshHealth

/// `meridian backup restore`.
struct BackupRestoreCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a namespace or some of its topics to a time.",
    discussion: """
      Restores messages, partitions, schemas, subscriptions, tables and whole
      transactions. This command reads the backup, so the region needs neither the key
      nor access to the store. It needs a superuser credential for the region.

      No topic is overwritten, and the new ones stay closed to clients until they equal
      the backup, and a replication quorum has them. It pauses if the disks are nearly full.
      Repeat the command in the active region to continue an interrupted restore. Message IDs
      change. Consumers get again what they acknowledged outside transactions in about
      the last backup interval.

      Examples:
        meridian backup restore s3://vault/orders --key-file backup.key --at 2026-12-30T14:05:00Z --into acme/restored
        meridian backup restore s3://vault/orders --key-file backup.key --topic created --dry-run
      """)

  @OptionGroup var source: BucketOptions
  @Option(
    help: ArgumentHelp(
      "Time to restore (default: the last time in the backup's window at which the namespace or topic existed).",
      valueName: "time"))
  var at: TimeArgument?
  @Option(
    help: ArgumentHelp(
      "Restore only the messages from this time on, including trimmed ones. Compacted topics are restored whole.",
      valueName: "time"))
  var since: TimeArgument?
  @Option(
    help: ArgumentHelp("Namespace to restore into (default: the one that was backed up).", valueName: "namespace"))
  var into: NamespaceArgument?
  @Option(help: ArgumentHelp("Restore only this topic, with all its partitions. Can be repeated.", valueName: "name"))
  var topic: [String] = []
  @Option(
    help: ArgumentHelp("Series to restore (default: that of the region that was active at the time).", valueName: "id"))
  var series: String?
  @Flag(help: "Give a new namespace the grants of that time, including those that were revoked since.")
  var withGrants: Bool = false
  @Flag(help: "Restore in a region that is not among the allowed clusters of the namespace that was backed up.")
  var ignoreAllowedClusters: Bool = false
  @Flag(help: "Leave out the messages whose own region list excludes the region, instead of refusing.")
  var omitRestricted: Bool = false
  @Flag(help: "Restore what each topic has of a time after the window. Transactions may be incomplete.")
  var partial: Bool = false
  @Flag(help: "Leave out what missing or damaged objects contained, list it, and exit with 1. Reads the backup twice.")
  var skipDamaged: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Show the plan without changing anything.") var dryRun: Bool = false
  @OptionGroup var admin: AdminOptions

  func run() async throws {
    ProcessMemory.returnFreed()
    var request = RestoreRequest()
    (request.series, request.atMs, request.sinceMs, request.topics) = (series, at?.ms, since?.ms, topic)
    (request.withGrants, request.omitsRestricted, request.isPartial) = (withGrants, omitRestricted, partial)
    request.skipsDamaged = skipDamaged
    request.into = try into.map { try NamespaceName($0.name) }
    request.ignoresAllowedClusters = ignoreAllowedClusters
    let client: AdminClient = try admin.restoreClient()
    defer { client.close() }
    let operation = RestoreOperation(
      request, from: try source.openBucket(), to: client, on: MultiThreadedEventLoopGroup.singleton.next())
    ProgressLine.begin("Reading the backup", json: admin.json)
    let plan: RestorePlan = try await operation.plan()
    for line in RestoreReport.lines(of: plan, sinceMs: since?.ms, at: client.url) {
      admin.json ? Output.note(line + "\n") : print(line)
    }
    fflush(nil)
    let result: RestoreResult? = dryRun ? nil : try await carryOut(plan, of: operation)
    let report = RestoreReport(plan, result)
    if admin.json { try JSONOutput.print(report) } else { Output.lines([report.closingLine] + report.caveats) }
    if !plan.losses.isEmpty { throw ExitCode(1) }
  }

  private func carryOut(_ plan: RestorePlan, of operation: RestoreOperation) async throws -> RestoreResult {
    if !yes {
      let consequence = "The backup will be restored into \(plan.namespace) in \(plan.region)"
      try Confirmation.ask(for: "\(plan.namespace)", consequence, or: "--yes")
    }
    let unfinished = "The restore is not complete: \(RestoreOrder.advice(in: plan.namespace))."
    let interrupt = LastWord(grace: .zero) { "Interrupted. \(unfinished)" }
    defer { interrupt.leaveToCommand() }
    let meter = NIOLockedValueBox(RestoreMeter(totalBytes: plan.bytes, json: admin.json))
    do {
      return try await operation.run(plan) { progress in meter.withLockedValue { $0.show(progress) } }
    } catch {
      throw CommandFailure(lines: ["\(error)", unfinished])
    }
  }
}

extension AdminOptions {
  func restoreClient() throws -> AdminClient {
    let endpoint: RegionEndpoint = try region()
    return try AdminClient(
      url: endpoint.adminURL, as: endpoint.identity, timeout: .seconds(60), group: MultiThreadedEventLoopGroup.singleton
    )
  }
}
