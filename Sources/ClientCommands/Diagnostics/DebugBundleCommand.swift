import Commands
import Compression
import Mesh
import MeshHealth
import MeshOperations
import Statistics

/// `meridian debug-bundle`: the diagnostics of all regions in one file.
struct DebugBundleCommand: AsyncParsableCommand {
  private struct Report: Encodable {
    var file: String
    var bytes: Int
    var manifest: BundleManifest
  }

  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "debug-bundle", abstract: "Collect diagnostics from all regions into one archive.",
    discussion: """
      Writes a .tar.gz file with the lag, the links, the output of doctor, and each broker's configuration and metrics. \
      Secrets are removed. Addresses and the names of topics and roles are kept. \
      A region that fails is recorded in manifest.json, and does not stop the others. \
      Reading the configuration requires a superuser.

      Example: meridian debug-bundle --context us --context eu -o incident.tar.gz

      Exit code: 0 if the archive is complete, 3 if it was written but a request failed, 1 if it was not written.
      """)

  @OptionGroup var regions: MeshOptions
  @Option(
    name: [.customShort("o"), .customLong("output")],
    help: ArgumentHelp("File to write (default: meridian-debug-TIME.tar.gz).", valueName: "file"))
  var output: PathArgument?
  @Flag(help: "Replace the file if it exists.") var force: Bool = false
  @Option(help: ArgumentHelp("How long to wait for each response.", valueName: "duration")) var timeout: String = "15s"
  @Option(help: ArgumentHelp("Maximum size of each broker's metrics, before compression.", valueName: "size"))
  var maxMetricsSize: SizeArgument = SizeArgument(8 << 20)
  @Flag(help: "Print JSON.") var json: Bool = false
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table("REGION", "STATUS", "FILES", "REASON")

  func validate() throws {
    guard (1 << 10...128 << 20).contains(maxMetricsSize.bytes) else {
      throw ValidationError("--max-metrics-size must be between 1KiB and 128MiB")
    }
    guard output?.path != "-" else { throw ValidationError("--output must be a file, not standard output") }
  }

  func run() async throws {
    let time: String = (ISO8601.string(ms: Clock.nowMs()) ?? "").prefix(19).filter { $0 != "-" && $0 != ":" }
    let name: String = "meridian-debug-\(time)Z"
    let file: BundleFile = try BundleFile(path: output?.path ?? name + ".tar.gz", replaces: force)
    let mesh: MeshClient = MeshClient(
      try regions.regions(orLocalhost: true), timeout: try RegionTimeout.positive("--timeout", timeout))
    defer { mesh.close() }
    for region in mesh.regions { _ = try RegionAddress.admin.normalized(region.adminURL) }

    ProgressLine.begin("Collecting", json: json)
    let bundle: DebugBundle = try await DebugBundle.collect(
      from: mesh, directory: name, version: Version.line, metricsLimit: maxMetricsSize.bytes
    ) { progress in
      guard !progress.pending.isEmpty else { return ProgressLine.step("Writing the archive") }
      ProgressLine.update("\(progress.requests) requests done, waiting for \(progress.pending.joined(separator: ", "))")
    }
    let bytes: [UInt8] = try Gzip.compress(bundle.tar)
    try file.write(bytes)
    ProgressLine.end()

    let report: Report = Report(file: file.path, bytes: bytes.count, manifest: bundle.manifest)
    if json { try JSONOutput.print(report) } else { show(report) }
    if !bundle.manifest.isComplete { throw ExitCode(3) }
  }

  private func show(_ report: Report) {
    var table: Table = Self.table
    for region in report.manifest.regions {
      let count: Int = region.files.count { $0.status == .collected || $0.status == .truncated }
      var reason: String = region.reason ?? "-"
      // A gateway's error page is of no use in a table.
      if reason.hasPrefix("<"), let status = region.files.first(where: { $0.status == .failed })?.httpStatus {
        reason = "HTTP \(status)"
      }
      table.add(
        region.name, region.status == .notAsked ? "not asked" : region.status.rawValue,
        region.status == .partial ? "\(count) of \(region.files.count)" : "\(count)", reason)
    }
    table.print(tables.layout)
    print()
    let files: [BundleManifest.File] = report.manifest.regions.flatMap(\.files)
    if files.contains(where: { $0.httpStatus == 401 }) { print(RegionFinder.credentialsHint) }
    if files.contains(where: { $0.status == .truncated }) {
      print("Some metrics were omitted. Raise --max-metrics-size to keep more.")
    }
    if !report.manifest.isComplete { print("The bundle is incomplete; its manifest.json lists the failed requests.") }
    print("Wrote \(report.file) (\(Humanize.bytes(Double(report.bytes)))).")
  }
}
