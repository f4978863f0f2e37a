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
