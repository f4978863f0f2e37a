import Catalog
import Commands
import EventLoops
import Failover
import Glibc
import Inputs
import MeshHealth
import MeshOperations

/// `meridian replication refill`.
struct ReplicationRefillCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "refill", abstract: "Restore a namespace or topic in one region from the copies in the other regions.",
    discussion: """
      Gives a rebuilt region its own history back, and that of lost regions. It creates
      the links, tenant, namespace, policies, topics, schemas and subscriptions that
      are missing. The region refuses producers until the refill ends. Repeat the
      command to continue an interrupted refill. It needs a superuser credential for
      each region. A region that was started with --closed opens to clients when its
      last namespace is refilled.

      Transactions that are void in the active region stay void, even if a source
      shows them.

      Examples:
        meridian replication refill acme/orders --region us
        meridian replication refill acme/orders --region us --lost ap --rate 100M --yes
        meridian replication refill acme/orders/created --region eu --replace
        meridian replication refill acme/orders --region us --cancel
      """)

  @Argument(help: "Namespace, as tenant/namespace, or topic, as tenant/namespace/topic.") var name: String
  @Option(help: ArgumentHelp("Region or context to refill.", valueName: "region")) var region: String
  @Option(
    help: ArgumentHelp(
      "Additional source regions, separated by commas. Policies come from the first.", valueName: "names"))
  var from: [String] = []
  @Option(
    help: ArgumentHelp("Regions that are permanently lost. The sources send their messages too.", valueName: "names"))
  var lost: [String] = []
  @Option(help: ArgumentHelp("Regions to leave out, such as Apache Pulsar clusters.", valueName: "names"))
  var without: [String] = []
  @Option(
    help: ArgumentHelp(
      "Bytes per second that each source broker sends; 0 is unlimited (default: 32M).", valueName: "size"))
  var rate: SizeArgument?
  @Flag(help: "Admit producers during the refill. Their messages are stored before older ones.")
  var allowProducers: Bool = false
  @Flag(
    help: "Delete the region's copy of the topic first, once its own messages are replicated and the sources are read.")
  var replace: Bool = false
  @Flag(help: "Do not create the sources' unreplicated subscriptions in the region.")
  var replicatedSubscriptionsOnly: Bool = false
  @Option(help: ArgumentHelp("How long to wait without progress before exiting with an error.", valueName: "duration"))
  var maxStall: String = "5m"
  @Flag(
    help:
      "Continue even if the active region's verdict on a transaction is unknown. Such transactions are listed, and may be restored in part. Also continue if void output is hidden although its input stays acknowledged, or if a source has compacted away unacknowledged values. With --replace, also continue if a source is in doubt, if every source has a gap in the copy's own messages, if a loss has become possible since the plan, if the copy has messages that cannot be replicated, if several active regions have written to a compacted topic, or if the compacted sources lack a lost region's last messages."
  )
  var allowLoss: Bool = false
  @Flag(help: "Do not open a region that was started with --closed.") var keepClosed: Bool = false
  @Flag(help: "End the refill in progress, and admit producers. Restored messages stay.") var cancel: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Show the plan without changing anything.") var dryRun: Bool = false
  @Flag(help: "Print the result as JSON.") var json: Bool = false
  @OptionGroup var mesh: MeshOptions

  func validate() throws {
    let request: RefillRequest = try request()
    guard !replace || request.topic != nil else { throw ValidationError("--replace needs a topic, not a namespace") }
    guard !replace || !allowProducers else {
      throw ValidationError("--replace cannot be combined with --allow-producers")
    }
    guard !cancel || !replace && !dryRun else {
      throw ValidationError("--cancel cannot be combined with --replace or --dry-run")
    }
    let named: [String] = [region] + request.extraSources + request.lost + request.omitted
    guard Set(named).count == named.count else {
      throw ValidationError("a region may appear only once in --region, --from, --lost and --without")
    }
    _ = try RegionTimeout.positive("--max-stall", maxStall)
  }

  private func request() throws -> RefillRequest {
    var request: RefillRequest
    if name.utf8.count(where: { $0 == UInt8(ascii: "/") }) > 1 {
      let topic: TopicName = try TopicName(Arguments.read("<name>", name, TopicArgument.init(reading:)).name)
      guard topic.isPersistent else { throw ValidationError("a non-persistent topic has no messages to refill") }
      request = RefillRequest(topic.namespace)
      request.topic = topic
    } else {
      request = RefillRequest(try NamespaceName(Arguments.read("<name>", name, NamespaceArgument.init(reading:)).name))
    }
    request.extraSources = Arguments.items(from)
    (request.lost, request.omitted) = (Arguments.items(lost), Arguments.items(without))
    (request.bytesPerSecond, request.allowsProducers) = (rate.map { Int64($0.bytes) }, allowProducers)
    (request.options.replaces, request.options.copiesAllSubscriptions) = (replace, !replicatedSubscriptionsOnly)
    request.options.allowsLoss = allowLoss
    return request
  }

  func run() async throws {
    ProgressLine.begin("Preparing the refill", json: json)
    let request: RefillRequest = try request()
    let report: RefillReport = try await cancel ? cancelRefill(request) : refill(request)
    if json { try JSONOutput.print(report) } else { print(report.closingLines) }
  }

  private func cancelRefill(_ request: RefillRequest) async throws -> RefillReport {
    let operation: RefillCancellation = RefillCancellation(request, of: region, in: try mesh.regionSet())
    let plan: RefillCancellation.Plan = try await operation.plan()
    if let failure = plan.targetFailure { Output.note("Note: \(failure)\n") }
    ChangedRegions.announce(plan.regions)
    var report: RefillReport = RefillReport(request, region: plan.target)
    report.result = try await operation.run(plan) { _ in } ? .cancelled : .notRunning
    report.notes = plan.findings.map(\.text)
    return report
  }

  private func refill(_ request: RefillRequest) async throws -> RefillReport {
    var operation: RefillOperation = RefillOperation(request, of: region, in: try mesh.regionSet())
    operation.stallTimeout = try RegionTimeout.positive("--max-stall", maxStall)
    operation.keepsClosed = keepClosed
    let proposal: RefillRequest.Proposal = try await operation.plan()
    var report: RefillReport = RefillReport(request, region: proposal.plan.order.region)
    report.add(proposal)
    say(report.lines(of: proposal))
    guard !dryRun else { return report }
    ChangedRegions.announce(proposal.regions)
    if !yes {
      let action: String = proposal.plan.replaces ? "deleted and refilled" : "refilled"
      try Confirmation.ask(for: report.region, "\(report.subject) will be \(action) in \(report.region)", or: "--yes")
    }
    let interrupt: LastWord = LastWord(grace: .zero) { "Interrupted. \(proposal.unfinished)" }
    let meter: NIOLockedValueBox<RefillMeter> = NIOLockedValueBox(RefillMeter())
    defer {
      interrupt.leaveToCommand()
      ProgressLine.end()
    }
    report.notes = try await operation.run(proposal) { progress in meter.withLockedValue { $0.show(progress) } }
    report.result = .done
    return report
  }

  private func say(_ lines: [String]) {
    for line in lines { json ? Output.note(line + "\n") : print(line) }
    fflush(nil)
  }
}
