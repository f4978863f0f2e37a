import Catalog

/// Knows of which namespaces the coordinator has seen every undecided part.
struct NamespaceSurveys: Sendable {
  private struct Progress {
    let epoch: Int
    /// Call numbers, which rise.
    var started: UInt64 = 0
    var completed: UInt64 = 0
    var attempt: Attempt = Attempt()
  }

  private var namespaces: [NamespaceName: Progress] = [:]

  func isComplete(_ namespace: NamespaceName, epoch: Int, after call: UInt64 = 0) -> Bool {
    namespaces[namespace].map { $0.epoch == epoch && $0.completed > call } ?? false
  }

  mutating func start(_ namespace: NamespaceName, epoch: Int, nowMs: Int64, in journal: inout CoordinatorJournal) {
    var progress: Progress = namespaces[namespace].flatMap { $0.epoch == epoch ? $0 : nil } ?? Progress(epoch: epoch)
    guard progress.attempt.begin(nowMs: nowMs) else { return }
    let number: UInt64 = journal.nextCall()
    if progress.started == 0 { progress.started = number }
    namespaces[namespace] = progress
    journal.emit(.survey(NamespaceSurvey(namespace: namespace, epoch: epoch, number: number)))
  }

  mutating func end(_ survey: NamespaceSurvey, isComplete: Bool, nowMs: Int64) {
    guard var progress = namespaces[survey.namespace], survey.number >= progress.started else { return }
    progress.attempt.end(nowMs: nowMs, pauseMs: 500)
    if isComplete { progress.completed = max(progress.completed, survey.number) }
    namespaces[survey.namespace] = progress
  }

  /// A part was dropped from memory.
  mutating func invalidate(_ namespace: NamespaceName) { namespaces[namespace]?.completed = 0 }
}
