import AdminClient
import Backup
import Catalog
import ClientCommands
import Commands
import MeshHealth
import MeshOperations

/// `meridian backup verify`.
struct BackupVerifyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify", abstract: "Check that a backup is intact and lacks no entries.",
    discussion: """
      The command downloads and decrypts every object. With --against, it also compares the region's newest series with \
      the messages that the region still stores, which needs a superuser credential. The region then also starts a new \
      base if an object is missing or damaged.

      Example: meridian backup verify s3://vault/orders --key-file backup.key
      Example, comparing a region: meridian backup verify s3://vault/orders --key-file backup.key --against us

      Exit code: 0 intact, 1 damaged, different or not restorable with this key file, 3 not checked.
      """)

  private struct Verdict: Encodable {
    let isIntact: Bool
    let series: [SeriesVerification.Report]
    /// Those that are in no series' report.
    let problems: [String]
  }

  @OptionGroup var source: BucketOptions
  @Option(help: ArgumentHelp("Check only the series with this ID.", valueName: "id")) var series: String?
  @Option(help: ArgumentHelp("Compare with the region that wrote the backup.", valueName: "region")) var against:
    String?
  @Flag(help: "Print JSON.") var json: Bool = false
  @OptionGroup var regions: MeshOptions

  func validate() throws {
    guard against != nil || !regions.isExplicit else {
      throw ValidationError("--admin-url and --context require --against")
    }
  }

  func run() async throws {
    ProgressLine.begin("Verifying", json: json)
    let verdict: Verdict
    do { verdict = try await verify() } catch {
      Output.note("Error: \(error)\n")
      throw ExitCode(3)
    }
    if json { try JSONOutput.print(verdict) }
    for problem in verdict.series.flatMap(\.problems) + verdict.problems { Output.note("Error: \(problem)\n") }
    if verdict.series.contains(where: { $0.comparison != nil && !$0.problems.isEmpty }) {
      Output.note(
        "If a topic was just re-created or restored, run 'meridian backup status NAMESPACE --wait' and repeat.\n")
    }
    guard verdict.isIntact else { throw ExitCode(1) }
    guard !json else { return }
    let isBehind: Bool = verdict.series.contains { $0.unsavedFromMs != nil }
    Output.line("The backup is intact." + (isBehind ? " The region has newer messages that are not saved." : ""))
  }

  private func verify() async throws -> Verdict {
    var readers: [SeriesReader] = []
    var problems: [String] = try await source.openBucket().forEachSeries(startingWith: series) { readers.append($0) }
    let restorable: [SeriesReader] = readers.filter { !$0.coverage.windows.isEmpty }
    if problems.isEmpty, restorable.isEmpty { problems.append("nothing can be restored, because no base is complete") }
    let compared: [String: VerifiedNamespace] = try await namespaces(toCompareWith: restorable)
    var reports: [SeriesVerification.Report] = []
    for reader in readers {
      let report: SeriesVerification.Report = try await SeriesVerification.run(
        reader, against: compared[reader.store.id]
      ) {
        ProgressLine.update($0)
      }
      reports.append(report)
      if !json { show(report, of: reader.head.series) }
      if let damage = report.damage, let against, compared[reader.store.id] != nil {
        Output.note(await send(damage, of: reader.head.series.namespace, to: against) + "\n")
      }
    }
    return Verdict(
      isIntact: problems.isEmpty && reports.allSatisfy(\.problems.isEmpty), series: reports, problems: problems)
  }

  /// Returns what the region does about the damage.
  private func send(_ damage: FoundDamage, of namespace: NamespaceName, to name: String) async -> String {
    let path: String = AdminClient.path("/meridian/v1/namespaces", namespace.tenant, namespace.localName)
    do {
      var known: RegionSet = try regions.regionSet()
      let body: [UInt8] = try await known.region(name).client.post("\(path)/backup/damage", damage).body
      let answer: FoundDamage.Answer = try PolicyJSON.decode(FoundDamage.Answer.self, from: body, what: "answer")
      return "Region \(name) \(answer.startsBase ? "starts" : "has already started") a new base after the damage. "
        + "To restore an earlier time, add --skip-damaged."
    } catch {
      return "warning: failed to start a new base: \(error). To start a new series, disable and enable the backup."
    }
  }

  /// By series ID. A series that has ended knows nothing of later deletions, so only each namespace's newest is compared.
  private func namespaces(toCompareWith readers: [SeriesReader]) async throws -> [String: VerifiedNamespace] {
    guard let against, !readers.isEmpty else { return [:] }
    var known: RegionSet = try regions.regionSet()
    let region: RegionClient = try await known.region(against)
    var found: [String: VerifiedNamespace] = [:]
    for (name, heads) in Dictionary(grouping: readers.map(\.head), by: \.series.namespace) {
      guard let namespace = try await VerifiedNamespace(name, in: region),
        let newest = heads.filter({ $0.series.isWritten(by: namespace) }).max(by: { $0.writtenAtMs < $1.writtenAtMs })
      else { continue }
      found[newest.series.id] = namespace
    }
    guard found.isEmpty else { return found }
    let writers: Set<String> = Set(readers.map(\.head.series.region))
    let reason: String =
      writers.contains(region.name)
      ? "it was rebuilt, or no longer has the namespace"
      : "--against needs the region that wrote the backup, which is \(writers.sorted().joined(separator: " or "))"
    throw BackupError(.invalid, "cannot compare with region \(region.name): \(reason)")
  }

  private func show(_ report: SeriesVerification.Report, of series: SeriesIdentity) {
    Output.lines(["Series \(series.id): \(series.namespace) in region \(series.region)"] + report.windows.lines)
    Output.line(
      "  Read:     \(Humanize.counted(report.manifests, "manifest")) and \(Humanize.counted(report.packs, "pack")) "
        + "(\(Humanize.bytes(Double(report.bytes))))")
    if let counts = report.comparison {
      Output.line(
        "  Entries:  \(counts.equalEntries) equal in the region, \(counts.entriesOnlyInBackup) no longer stored there")
    }
    if let timeMs = report.unsavedFromMs {
      Output.line(
        "  Unsaved:  messages from \(BackupWindow.time(timeMs)) on; see 'meridian backup status \(series.namespace)'")
    }
    if let warning = report.warning { Output.line("  Warning:  \(warning)") }
    if !report.problems.isEmpty { Output.line("  Problems: \(report.problems.count + report.unlistedProblems)") }
  }
}
