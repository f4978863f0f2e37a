import Backup
import ClientCommands
import Commands
import MeshHealth

/// `meridian backup list`.
struct BackupListCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "Show the series in a backup, the times that they restore, and deleted topics.",
    discussion: """
      A series is the backup of one namespace by one region. The command reads only the store. "May lack" shows the \
      times at which the region was down or behind, so that a restore may lack another region's messages.

      Example: meridian backup list s3://vault/orders --key-file backup.key
      """)

  @OptionGroup var source: BucketOptions
  @Option(help: ArgumentHelp("Show only the series with this ID.", valueName: "id")) var series: String?
  @Flag(help: "Print JSON.") var json: Bool = false

  func run() async throws {
    ProgressLine.begin("Reading the backup", json: json)
    let bucket: BackupBucket = try source.openBucket()
    var summaries: [SeriesSummary] = []
    var failures: [String] = try await bucket.forEachSeries(startingWith: series) { reader in
      summaries.append(try await SeriesSummary(reader) { ProgressLine.update($0, of: $1, "manifests") })
    }
    failures += summaries.compactMap(\.damage)
    summaries.sort {
      ($0.namespace, $0.windows.last?.throughMs ?? .max) < ($1.namespace, $1.windows.last?.throughMs ?? .max)
    }
    if json {
      try JSONOutput.print(summaries)
    } else {
      Output.lines(Array(summaries.map(Self.lines).joined(separator: [""])))
    }
    for failure in failures { Output.note("Error: \(failure)\n") }
    if !failures.isEmpty { throw ExitCode(1) }
  }

  private static func lines(_ summary: SeriesSummary) -> [String] {
    var lines: [String] = ["Series \(summary.series): \(summary.namespace) in region \(summary.region)"]
    lines += summary.windows.lines
    lines += summary.holes.map { "  Hole:     after \(BackupWindow.time($0.afterMs)): \($0.reason)" }
    lines += summary.mayLack.map { "  May lack: \($0)" }
    lines.append(
      "  Size:     \(Humanize.bytes(Double(summary.bytes))), with \(Humanize.counted(summary.bases, "base"))")
    return lines
      + summary.deletions.map {
        "  Deleted:  \(BackupWindow.time($0.atMs))  \($0.name)"
          + ($0.restoreAtMs.map { ", restore with --at \(BackupWindow.time($0))" } ?? "")
      }
  }
}

extension [BackupWindow] {
  var lines: [String] { isEmpty ? ["  Window:   none, because no base is complete"] : map { "  Window:   \($0)" } }
}
