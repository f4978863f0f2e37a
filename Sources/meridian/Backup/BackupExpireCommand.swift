import Backup
import ClientCommands
import Commands
import MeshHealth

/// `meridian backup expire`.
struct BackupExpireCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "expire", abstract: "Delete the objects that a backup no longer needs.",
    discussion: """
      Brokers do this themselves if they have permission to delete. Each series can still restore the period given to \
      'backup enable --keep', counted back from its newest manifest. A series that has ended therefore keeps its last \
      window: to remove it, delete the folder with its ID from the store.

      Example: meridian backup expire s3://vault/orders --key-file backup.key
      """)

  private struct Expired: Encodable {
    let series: String
    let objects: Int
    let bytes: Int64
    let windows: [BackupWindow]
  }

  @OptionGroup var source: BucketOptions
  @Option(help: ArgumentHelp("Expire only the series with this ID.", valueName: "id")) var series: String?
  @Flag(help: "Show how much would be deleted, and delete nothing.") var dryRun: Bool = false
  @Flag(help: "Print JSON.") var json: Bool = false

  func run() async throws {
    ProgressLine.begin("Expiring", json: json)
    var all: [Expired] = []
    let failures: [String] = try await source.openBucket().forEachSeries(startingWith: series) { reader in
      let expiry = SeriesExpiry(reader)
      let outcome: SeriesExpiry.Outcome = try await expiry.run(isDryRun: dryRun)
      all.append(
        Expired(series: reader.store.id, objects: outcome.objects, bytes: outcome.bytes, windows: expiry.windows))
      guard !json else { return }
      let amount: String = "\(Humanize.counted(outcome.objects, "object")) (\(Humanize.bytes(Double(outcome.bytes))))"
      let result: String =
        outcome.objects == 0 ? "nothing has expired" : "\(dryRun ? "would delete" : "deleted") \(amount)"
      Output.lines(["Series \(reader.store.id): \(result)"] + expiry.windows.lines)
    }
    if json { try JSONOutput.print(all) }
    for failure in failures { Output.note("Error: \(failure); nothing was deleted from its series\n") }
    if !failures.isEmpty { throw ExitCode(1) }
  }
}
