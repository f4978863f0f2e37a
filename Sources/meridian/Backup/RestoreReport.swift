import Backup
import Catalog
import ClientCommands
import EventLoops
import MeshHealth

/// What `backup restore` prints.
struct RestoreReport: Encodable {
  private enum Outcome: String, Encodable { case planned, complete, partial }

  private let result: Outcome
  private let series: String
  private let region: String
  private let namespace: String
  private let atMs: Int64
  private let steps: [String]
  private let findings: [Finding]
  private let lost: [String]
  private let mayLackRegions: [String]
  private let topics: Int?
  private let messages: Int64?
  private let bytes: Int64?
  private let withoutQuorum: Bool?

  /// - Parameter done: nil after a dry run.
  init(_ plan: RestorePlan, _ done: RestoreResult?) {
    result = done == nil ? .planned : plan.isPartial || plan.omitsMessages ? .partial : .complete
    (series, region, namespace, atMs) = (plan.series.id, plan.region, "\(plan.namespace)", plan.atMs)
    withoutQuorum = done?.isAlone == true ? true : nil
    (steps, findings) = (plan.steps, plan.findings)
    (lost, mayLackRegions) = (plan.losses, plan.lackedRegions)
    (topics, messages, bytes) = (done?.topics, done?.messages, done?.bytes)
  }

  var closingLine: String {
    guard let topics, let messages, let bytes else { return "Dry run: nothing was changed." }
    return "\(result == .partial ? "Partially restored" : "Restored") \(namespace) in \(region) to "
      + "\(BackupWindow.time(atMs)): \(Humanize.counted(topics, "topic")), \(Humanize.counted(messages, "message")), "
      + "\(Humanize.bytes(Double(bytes)))."
      + (withoutQuorum == true
        ? " \(region) continues alone, so the topics opened without their replication quorum." : "")
  }

  /// Repeats after the result what is missing, because the plan shortens its lists.
  var caveats: [String] {
    result == .planned ? [] : mayLackRegions.map { "It may lack messages of \($0)." } + lost.map { "Lost: \($0)" }
  }

  static func lines(of plan: RestorePlan, sinceMs: Int64?, at url: String) -> [String] {
    let since: String = sinceMs.map { ", without the messages before \(BackupWindow.time($0))" } ?? ""
    let head: [String] = [
      "From:  \(plan.series.namespace) in \(plan.series.region), series \(plan.series.id)",
      "Time:  \(BackupWindow.time(plan.atMs))\(since)\(plan.isResumed ? " (resuming an unfinished restore)" : "")",
      "Into:  \(plan.namespace) in \(plan.region) (\(url))", "", "Plan:",
    ]
    let steps: [String] = plan.steps.enumerated().map { "  \($0 + 1). \($1)" }
    return Array([head, steps, [""], plan.findings.flatMap(\.lines), [""]].joined())
  }
}

/// Shows progress on the terminal's progress line, or else as a line for each step and every ten seconds.
struct RestoreMeter: Sendable {
  private let totalBytes: Int64
  private let json: Bool
  private var last: (label: String, at: NIODeadline)?

  init(totalBytes: Int64, json: Bool) { (self.totalBytes, self.json) = (totalBytes, json) }

  mutating func show(_ progress: RestoreProgress) {
    switch progress {
    case .creating: show("Creating the topics", "")
    case .copying(let bytes):
      show("Copying", "\(Humanize.bytes(Double(min(bytes, totalBytes)))) of \(Humanize.bytes(Double(totalBytes)))")
    case .awaitingSpace: show("Paused", "waiting for disk space")
    case .replicating(let obstacle): show("Replicating", obstacle)
    case .comparing(let done, let total): show("Comparing with the backup", "\(done + 1) of \(total)")
    }
  }

  private mutating func show(_ label: String, _ detail: String) {
    guard json || !ProgressLine.isAvailable else { return ProgressLine.step(label, detail) }
    if let last, last.label == label, .now() < last.at + .seconds(10) { return }
    last = (label, .now())
    Output.note("\(label)\(detail.isEmpty ? "" : ": \(detail)")\n")
  }
}
