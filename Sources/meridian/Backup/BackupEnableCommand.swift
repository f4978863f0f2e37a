import AdminAPI
import AdminClient
import Backup
import Catalog
import ClientCommands
import Commands
import MeshHealth
import Statistics

/// `meridian backup enable`.
struct BackupEnableCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "enable", abstract: "Start backing a namespace up from this region.",
    discussion: """
      It checks that every broker has the key and reaches the same store, and estimates the size. Brokers use their \
      offload settings for the endpoint and the credentials, unless you specify others. It needs a superuser.

      Repeat it with all options to change them. Another --to or --endpoint starts a new series.

      Example: meridian backup enable acme/orders --to s3://vault/orders --keep 30d --key-file /etc/meridian/backup.key
      """)

  private struct Report: Encodable {
    let status: BackupStatus
    let estimatedBytes: Double?
  }

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: String
  @Option(
    help: ArgumentHelp(
      "URL of the backup: \(BackupLocation.forms). All brokers must share a directory.", valueName: "url"))
  var to: String
  @Option(
    help: ArgumentHelp("File from `meridian backup create-key`, at this path on every broker.", valueName: "path"))
  var keyFile: PathArgument
  @Option(
    help: ArgumentHelp(
      "How far back the namespace can be restored. By default 30d, or unchanged.", valueName: "duration"))
  var keep: KeepTime?
  @Option(
    help: ArgumentHelp(
      "Unsaved data at which the backup skips forward and records a hole. It always skips before a disk fills.",
      valueName: "size"))
  var maxBacklog: SizeArgument?
  @Option(
    help: ArgumentHelp(
      "Region that the store is in. Required if the namespace has residency rules.", valueName: "region"))
  var location: String?
  @Option(help: ArgumentHelp("URL of the object store.", valueName: "url")) var endpoint: String?
  @Option(help: ArgumentHelp("The provider's region of the bucket.", valueName: "name")) var bucketRegion: String?
  @Option(help: ArgumentHelp("File with the store's credentials, at this path on every broker.", valueName: "path"))
  var credentialsFile: PathArgument?
  @OptionGroup var shortening: ShorterPeriod
  @OptionGroup var admin: AdminOptions

  private var policy: BackupPolicy {
    BackupPolicy(
      to: BackupLocation(
        to, endpoint: endpoint, bucketRegion: bucketRegion, credentialsFile: credentialsFile?.absolute),
      keyFile: keyFile.absolute, keepMs: keep?.ms ?? BackupPolicy.defaultKeepMs,
      maxBacklogBytes: maxBacklog.map { Int64($0.bytes) }, location: location)
  }

  func validate() throws {
    do { try policy.check() } catch { throw ValidationError("\(error)") }
  }

  func run() async throws {
    let region = try BackupRegion(admin, namespace: namespace)
    defer { region.close() }
    var policy: BackupPolicy = policy
    if let present = try await region.policy() {
      // The default must not shorten the window of a running backup.
      if keep == nil { policy.keepMs = present.keepMs }
      if policy.keepMs < present.keepMs, present.to.isSamePlace(as: policy.to) {
        let loss: String = Self.loss(in: try await region.status(), keepMs: policy.keepMs)
        try await shortening.announce(fromMs: present.keepMs, toMs: policy.keepMs, loss: loss)
      }
    }
    ProgressLine.begin("Checking the store and the key", json: admin.json)
    try await region.enable(policy)
    let status: BackupStatus = try await region.status()
    // The backup is enabled even without an estimate.
    let usage: StorageUsage? = try? await region.usage()
    let seconds: Double = Double(policy.keepMs) / 1000
    let estimate: Double? = usage.map { (3 * Double($0.storedBytes) + 2 * seconds * $0.bytesPerSecond).rounded() }
    if admin.json { return try JSONOutput.print(Report(status: status, estimatedBytes: estimate)) }
    Output.line(
      "Backing up \(status.namespace) to \(to) as series \(status.series), keeping \(Humanize.seconds(seconds)).")
    if let usage, let estimate, usage.missingBrokers.isEmpty {
      Output.line(
        "Estimated size before compression: \(Humanize.bytes(estimate)), for three bases of "
          + "\(Humanize.bytes(Double(usage.storedBytes))) and two periods at \(Humanize.bytes(usage.bytesPerSecond))/s."
      )
      if usage.bytesPerSecond == 0 {
        Output.line("No messages arrive now. Each 1M/s of them would add \(Humanize.bytes(2 * seconds * 1_048_576)).")
      }
    } else {
      Output.note("warning: the size could not be estimated, because a broker did not answer\n")
    }
    Output.line("To wait until it can be restored: meridian backup status \(status.namespace) --wait")
  }

  private static func loss(in status: BackupStatus, keepMs: Int64) -> String {
    let cutMs: Int64 = status.asOfMs - keepMs
    guard let startMs = status.windowStartMs, startMs < cutMs else {
      return "Nothing in the backup is that old yet, but deleted topics and messages will expire from it sooner"
    }
    return "The times from \(BackupWindow.time(startMs)) to \(BackupWindow.time(cutMs)) will expire from the backup, "
      + "with the topics and messages that were deleted then"
  }
}
