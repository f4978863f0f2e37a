import Commands
import MeshHealth
import MeshOperations

/// What `meridian mesh apply` prints, as text or as JSON.
struct ApplyReport: Encodable {
  enum Status: String, Encodable {
    case matches, differs, applied
    /// A region or a link is unreachable, so nobody knows whether the mesh is as the file says.
    case incomplete
    /// The plan has problems, and nothing was changed.
    case refused
    case failed

    var exitCode: ExitCode {
      switch self {
      case .matches, .applied: .success
      case .differs: ExitCode(2)
      case .incomplete, .refused, .failed: .failure
      }
    }
  }

  private(set) var status: Status
  private let steps: [String]
  private var done: [String] = []
  private var skipped: [String]?
  private let prunable: [String]
  private let unmanaged: [String]
  private let unreachable: [String]
  private let findings: [Finding]
  private var errors: [String] = []

  init(_ plan: ApplyPlan) {
    (steps, prunable, unmanaged) = (plan.steps, plan.prunable, plan.unmanaged)
    (unreachable, findings) = (plan.unreachable, plan.findings)
    status = plan.hasProblems ? .refused : !unreachable.isEmpty ? .incomplete : steps.isEmpty ? .matches : .differs
    if !plan.skipped.isEmpty { skipped = plan.skipped }
  }

  /// For an error that comes before there is a plan.
  init(failure error: any Error) {
    (status, steps, prunable, unmanaged, unreachable, findings) = (.failed, [], [], [], [], [])
    fail(error, after: [])
  }

  mutating func finish(_ lines: [String]) { (done, status) = (lines, unreachable.isEmpty ? .applied : .incomplete) }

  mutating func fail(_ error: any Error, after lines: [String]) {
    (done, status, errors) = (lines, .failed, (error as? any MultilineError)?.lines ?? ["\(error)"])
  }

  var planLines: [String] {
    let sections: [(title: String, lines: [String])] = [
      ("Plan:", steps), ("Skipped, because this can discard stored messages:", skipped ?? []),
      ("Not in the file; --prune would do this:", prunable),
      ("Not in the file, and never removed:", unmanaged), ("Unreachable:", unreachable),
    ]
    return sections.filter { !$0.lines.isEmpty }.flatMap { [$0.title] + Self.summary(of: $0.lines).map { "  \($0)" } }
      + findingLines
  }

  /// Each remedy is shown once if there are many findings.
  private var findingLines: [String] {
    guard findings.count > 20 else { return findings.flatMap(\.lines) }
    var seen: Set<String> = []
    let minor: [String] = findings.filter { $0.severity != .critical }.flatMap(\.lines).filter {
      seen.insert($0).inserted
    }
    return Self.summary(of: minor, above: 0) + findings.filter { $0.severity == .critical }.flatMap(\.lines)
  }

  /// In a long list, the lines that differ only in their namespace become one. `--json` has them all.
  static func summary(of lines: [String], above limit: Int = 200) -> [String] {
    guard lines.count > limit else { return lines }
    let patterns: [[Substring]] = lines.map { line in
      var words: [Substring] = line.split(separator: " ")
      if let index = words.firstIndex(where: { $0.count { $0 == "/" } == 1 }) { words[index] = "/" }
      return words
    }
    var counts: [[Substring]: Int] = patterns.reduce(into: [:]) { $0[$1, default: 0] += 1 }
    return zip(lines, patterns).compactMap { line, pattern in
      guard let count = counts[pattern] else { return nil }
      guard count > 10, pattern.contains("/") else { return line }
      counts[pattern] = nil
      return "\(line) (and the same for \(count - 1) more namespaces; --json lists them)"
    }
  }

  var conclusion: [String] {
    let made: String = done.isEmpty ? "Nothing was changed." : "Made \(Self.changes(done))."
    let extras: String =
      skipped != nil
      ? ", apart from what was skipped" : prunable.isEmpty ? "" : ", apart from what only --prune removes"
    switch status {
    case .matches: return ["The regions match the file\(extras). \(made)"]
    case .differs: return ["The regions differ from the file: \(Self.changes(steps)) to make. \(made)"]
    case .applied: return ["\(made) The regions match the file\(extras)."]
    case .incomplete: return ["not everything is reachable and open. \(made) Repeat the command when it is."]
    case .refused: return ["the plan has problems. \(made)"]
    case .failed:
      // The plan has shown its problems.
      let problems: [String] = findings.filter { $0.severity == .critical }.flatMap(\.lines)
      let repeats: Bool = !problems.isEmpty && Array(errors.suffix(problems.count)) == problems
      let causes: [String] = repeats ? Array(errors.dropLast(problems.count)) + ["the plan has problems."] : errors
      return causes + [done.isEmpty ? "No step was completed." : "\(made) Repeat the command to make the rest."]
    }
  }

  /// Indented lines are details of the step above them.
  private static func changes(_ lines: [String]) -> String {
    let count: Int = lines.count { !$0.hasPrefix(" ") }
    return "\(count) change\(count == 1 ? "" : "s")"
  }
}
