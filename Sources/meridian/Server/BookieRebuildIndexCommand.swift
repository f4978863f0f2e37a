import Bookie
import ClientCommands
import Commands
import FoundationEssentials
import Glibc

/// `meridian bookie rebuild-index`: the one verb that works on a bookie's directories, while the bookie is stopped.
struct BookieRebuildIndexCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rebuild-index", abstract: "Rebuild the index of a stopped bookie from its entry logs.",
    discussion: """
      Use this when a bookie fails to start because its index or its lastMark file is missing or damaged. Every \
      record in every entry log is read and verified. Afterwards, all of the bookie's ledgers are fenced, and it \
      reports missing entries as "unknown" until auto-recovery has compared every ledger with its other replicas. \
      Make sure that auto-recovery is enabled when the bookie starts. The old index is kept next to the new one.

      Example: meridian bookie rebuild-index --directory /data/bookie-1
      Example: meridian bookie rebuild-index --journal-directory /nvme0/journal \\
                 --ledger-directory /disk1/ledgers --ledger-directory /disk2/ledgers
      """)

  @Option(help: "Bookie data directory that contains both the journal and the ledgers.") var directory: String?
  @Option(help: "Journal directory; repeat for each one, in the configured order.")
  var journalDirectory: [String] = []
  @Option(help: "Ledger directory; repeat for each one, in the configured order.")
  var ledgerDirectory: [String] = []
  @Flag(help: "Print the report as JSON.") var json = false

  func validate() throws {
    let isUsual = directory != nil && journalDirectory.isEmpty && ledgerDirectory.isEmpty
    let isNamed = directory == nil && !journalDirectory.isEmpty && !ledgerDirectory.isEmpty
    guard isUsual || isNamed else {
      throw ValidationError("specify --directory, or --journal-directory and --ledger-directory")
    }
  }

  func run() async throws {
    ProgressLine.begin("Rebuilding the index", json: json)
    let (journals, ledgers) =
      directory.map { (["\($0)/journal"], ["\($0)/ledgers"]) } ?? (journalDirectory, ledgerDirectory)
    let isQuiet = json
    let report = try await onThread {
      try IndexRebuild.run(journalDirectories: journals, ledgerDirectories: ledgers) { log in
        if !isQuiet { Output.note("reading \(log)\n") }
      }
    }
    if json {
      let encoder = JSONEncoder()
      encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
      return Output.json(String(decoding: try encoder.encode(report), as: UTF8.self))
    }
    print(
      "bookie \(report.bookieID): \(report.records) records of \(report.ledgers) ledgers in \(report.entryLogs) entry logs"
    )
    for path in report.unreadableLogs { print("cannot be read: \(path)") }
    for part in report.damaged { print("damaged: \(part)") }
    if report.damagedBytes > 0 { print("\(report.damagedBytes) bytes contain no intact record") }
    if report.missingBytes > 0 { print("\(report.missingBytes) bytes are missing from completed entry logs") }
    print("\(report.journalFiles) journal files will be replayed when the bookie starts")
    if let former = report.formerIndex { print("the old index is in \(former); remove it once the bookie is healthy") }
    print(
      """
      Start the bookie with auto-recovery enabled. Its ledgers are fenced, and it reports missing entries as unknown \
      (limbo), until auto-recovery has compared the ledgers with their other replicas.
      """)
  }
}
