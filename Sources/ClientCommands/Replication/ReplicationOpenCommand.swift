import Commands
import Failover
import MeshHealth
import MeshOperations

/// `meridian replication open`.
struct ReplicationOpenCommand: AsyncParsableCommand {
  private struct Report: Encodable {
    let region: String
    let wasClosed: Bool
    let warnings: [String]
  }

  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "open", abstract: "Open a rebuilt region that was started with --closed to clients.",
    discussion: """
      `meridian replication refill` opens the region after its last namespace. Use this
      command to open it earlier, or after --keep-closed. It asks for confirmation if a
      namespace is not refilled. An open region cannot be closed again.

      Example: meridian replication open --region us
      """)

  @Option(help: ArgumentHelp("Region or context to open.", valueName: "region")) var region: String
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Print the result as JSON.") var json: Bool = false
  @OptionGroup var mesh: MeshOptions

  func run() async throws {
    ProgressLine.begin("Asking the regions", json: json)
    let operation: RegionOpening = RegionOpening(region, in: try mesh.regionSet())
    let plan: RegionOpening.Plan = try await operation.plan()
    let report: Report = Report(region: plan.region.name, wasClosed: plan.isClosed, warnings: plan.findings.map(\.text))
    ChangedRegions.announce([plan.region])
    for warning in report.warnings { Output.note("Warning: \(warning)\n") }
    if !report.warnings.isEmpty { Output.note("\(RefillPlan.staleTableWarning)\n") }
    if !yes, !report.warnings.isEmpty {
      try Confirmation.ask(for: report.region, "\(report.region) will admit clients before it is refilled", or: "--yes")
    }
    try await operation.run(plan) { _ in }
    guard !json else { return try JSONOutput.print(report) }
    print("\(report.region) \(plan.isClosed ? "is now" : "was already") open to clients.")
  }
}
