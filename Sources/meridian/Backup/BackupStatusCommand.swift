import Backup
import ClientCommands
import Commands
import EventLoops
import MeshHealth
import Statistics

/// `meridian backup status`.
struct BackupStatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show the window of times that a backup can restore.",
    discussion: """
      It also shows holes, damage, and what holds the window back. It exits with 1 if the backup is damaged, or if \
      --wait reaches its --timeout.

      Example: meridian backup status acme/orders --wait
      """)

  @Argument(help: "Namespace, as tenant/namespace. By default, all that this region backs up.") var namespace: String?
  @Flag(help: "Return when the backup has every message and acknowledgement up to now. It needs a superuser.")
  var wait: Bool = false
  @Option(help: ArgumentHelp("Longest time for --wait. By default there is no limit.", valueName: "duration"))
  var timeout: DurationArgument?
  @OptionGroup var admin: AdminOptions

  func validate() throws {
    if wait, namespace == nil { throw ValidationError("--wait needs a namespace") }
    if timeout != nil, !wait { throw ValidationError("--timeout needs --wait") }
  }

  func run() async throws {
    guard let namespace else { return try show(await BackupRegion.statuses(admin)) }
    let region = try BackupRegion(admin, namespace: namespace)
    defer { region.close() }
    let first: BackupStatus = try await region.status()
    guard wait else { return try show([first]) }
    ProgressLine.begin("Waiting for the backup", json: admin.json)
    do {
      try show([
        await withTimeout(timeout?.amount ?? .hours(24 * 365)) { try await Self.cover(first, in: region) }
      ])
    } catch is TimeoutError {
      try show([await region.status()])
      throw CommandFailure(lines: ["timed out waiting for the backup to reach \(Self.time(first.asOfMs))"])
    }
  }

  private static func cover(_ first: BackupStatus, in region: BackupRegion) async throws -> BackupStatus {
    var (wait, backoffMs, hasWarned): (BackupWait, Int64, Bool) = (BackupWait(since: first), 100, false)
    while true {
      let status: BackupStatus = try await region.statusAfterRound()
      let targetMs: Int64? = wait.targetMs
      if wait.isOver(at: status) {
        if wait.isInHole(of: status) {
          Output.note(
            "warning: \(time(first.asOfMs)) is in a hole; the backup lacks the messages that were trimmed during it\n")
        }
        return status
      }
      if wait.targetMs != targetMs { backoffMs = 100 }
      ProgressLine.update(status.problem ?? (status.baseStartedAtMs == nil ? "" : "writing a base"))
      if let problem = status.problem, backoffMs > 3000, !exchange(&hasWarned, with: true) {
        Output.note("warning: still waiting: \(problem)\n")
      }
      let restMs: Int64 = min((wait.targetMs ?? 0) - status.asOfMs, BackupStatus.settlingMs)
      try await pause(for: .milliseconds(max(backoffMs, restMs + 10)))
      backoffMs = min(backoffMs * 2, 5000)
    }
  }

  private func show(_ statuses: [BackupStatus]) throws {
    if admin.json {
      try namespace == nil ? JSONOutput.print(statuses) : JSONOutput.print(statuses[0])
    } else if statuses.isEmpty {
      Output.line("No namespace is backed up from this region.")
    } else {
      Output.lines(Array(statuses.map(Self.lines).joined(separator: [""])))
    }
    if statuses.contains(where: { $0.damage != nil }) { throw ExitCode(1) }
  }

  private static func lines(_ status: BackupStatus) -> [String] {
    var window: String = "none until the first base is complete"
    if let startMs = status.windowStartMs, let endMs = status.windowEndMs {
      let isIdle: Bool = status.unchangedThroughMs ?? .min > endMs
      window = "\(time(startMs)) to \(time(endMs))"
      if isIdle, let throughMs = status.unchangedThroughMs { window += ", then no change until \(time(throughMs))" }
    }
    var rows: [(label: String, text: String?)] = [
      ("Namespace", status.namespace), ("Store", status.to), ("Series", status.series),
      ("Keep", Humanize.seconds(Double(status.keepMs) / 1000)), ("Window", window),
      ("Age", status.ageMs.map { Humanize.seconds(Double($0) / 1000) }),
      ("Base", status.baseStartedAtMs.map { "being written since \(time($0))" }),
      ("Backlog", status.backlogBytes.flatMap { $0 > 0 ? Humanize.bytes(Double($0)) : nil }),
    ]
    for hole in status.holes {
      rows.append(("Hole", "\(time(hole.fromMs)) to \(hole.untilMs.map(time) ?? "the next base"): \(hole.reason)"))
    }
    rows.append(("Problem", status.problem))
    rows.append(("Damage", status.damage.map { "\($0). Run `meridian backup verify`" }))
    rows.append(("Expiry", status.expiryProblem.map { "\($0). Run `meridian backup expire`" }))
    return rows.compactMap { label, text in
      text.map { "\(label):" + String(repeating: " ", count: 11 - label.count) + $0 }
    }
  }

  private static func time(_ ms: Int64) -> String { ISO8601.string(ms: ms) ?? "\(ms) ms" }
}
