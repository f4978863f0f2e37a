import Catalog

/// These texts contain an operator's words, so whatever prints them escapes them.
extension ReplicationPause {
  /// The scope, the time and the reason.
  package var summary: String {
    "replication \(scope) has been paused since \(ISO8601.string(ms: sinceMs) ?? "?")"
      + (reason.map { " (\($0))" } ?? "")
  }

  /// How to end the pause, which `region` has stored.
  package func remedy(in region: String) -> String { "To resume, run in \(region): \(scope.resumeCommand)" }

  /// The summary and the remedy.
  package func notice(in region: String) -> String { "in \(region), \(summary). \(remedy(in: region))" }
}

extension PauseOutcome {
  package static let nonPersistentNotice: String =
    "Messages of non-persistent topics are not kept, and will not be replicated later."

  package var pauseLines: [String] {
    guard let pause else { return [] }
    return [changed ? "Paused replication \(pause.scope) in \(region)." : "In \(region), \(pause.summary)."]
      + (pause.scope.topic?.isPersistent == true ? [] : [Self.nonPersistentNotice]) + [pause.remedy(in: region)]
  }

  package var resumeLines: [String] {
    let remaining: [String] = others.flatMap { ["Still paused: \($0.summary).", $0.remedy(in: region)] }
    guard let pause else { return others.isEmpty ? ["Nothing to resume: \(region) has no such pause."] : remaining }
    return ["\(others.isEmpty ? "Resumed" : "Removed the pause on") replication \(pause.scope) in \(region)."]
      + remaining
  }
}
