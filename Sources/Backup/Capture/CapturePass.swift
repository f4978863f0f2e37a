import Broker
import Catalog
import EventLoops
import Ownership
import Telemetry
import TopicLog
import Topics

/// One broker's work in one round: first the changes of its topics, then a slice of the running base. Thread-safe.
final class CapturePass: Sendable {
  private struct State {
    var report: CaptureReport
    var steps: [TopicName: TopicCapture.Step] = [:]
    /// The topics that were loaded for this round.
    var visited: Set<TopicName> = []
  }

  private static let width: Int = 16

  var order: CaptureOrder { context.order }
  private let context: TopicCapture.Context
  private let broker: Broker
  private let topics: BackupTopics
  private let interval: Duration
  private let state: NIOLockedValueBox<State>

  init(_ order: CaptureOrder, of broker: Broker, memory: CaptureMemory, interval: Duration) {
    (self.broker, self.interval, topics) = (broker, interval, BackupTopics(broker))
    context = TopicCapture.Context(
      order: order, schemas: topics.schemas, memory: memory,
      timeout: TimeAmount(min(interval * 10, .seconds(20))))
    let nowMs: Int64 = WallClock.nowMs()
    state = NIOLockedValueBox(State(report: CaptureReport(startedAtMs: nowMs, coveredThroughMs: nowMs - 1)))
  }

  /// - Parameter loads: how many unloaded topics it may visit, for their changes and again for the base.
  func run(into store: SeriesStore, loads: Int) async throws -> CaptureReport {
    let claim: BackupTopics.Claim = topics.claim(on: order.namespace)
    let survey: CaptureSurvey = try await CaptureSurvey(for: order, of: broker, limit: loads)
    note { report in
      if survey.hasUnknown && claim.ranges != [] || survey.omitsChanged { report.noteUnknown(because: nil) }
      if survey.omitsChanged || survey.omitsUncopied { (report.hasMore, report.isBaseComplete) = (true, false) }
    }
    try await confirmLoadedTopics()
    let loop: any EventLoop = topics.group.next()
    let changes = PackUploader(to: store, base: nil, memory: context.memory, on: loop)
    let history = PackUploader(to: store, base: order.base, memory: context.memory, on: loop)
    try await visit(survey.changed, changes, history: nil)
    if order.isBaseRunning { try await visit(uncopied(with: survey.uncopied), changes, history: history) }
    var packs: [PackReference] = try await history.finish()
    packs += try await changes.finish()
    try await broker.ownership?.watch.readOwners(of: order.namespace)
    var report: CaptureReport = state.withLockedValue { $0.report }
    if topics.claim(on: order.namespace) != claim { report.noteUnknown(because: nil) }
    (report.packs, report.ranges, report.finishedAtMs) = (packs, claim.ranges, WallClock.nowMs())
    if report.hasMore || report.obstacle != nil { report.backlogBytes = await topics.backlogBytes(in: order.namespace) }
    return report
  }

  /// Advances the cursors.
  func commit() async {
    let steps: [TopicName: TopicCapture.Step] = state.withLockedValue { exchange(&$0.steps, with: [:]) }
    _ = await steps.keys.sorted().concurrentMap(atOnce: 4 * Self.width) { [self] name in
      guard let step = steps[name], step.from != step.to, topics.owns(name) else { return }
      await broker.logger.attempt("advance the backup cursor of \(name)", level: .debug) {
        guard let topic: Topic = try await load(name) else { return }
        await topic.eventLoop.perform {
          topic.backup.update { if $0 == step.from { $0 = step.to } }
          for saved in step.reset { topic.backup.forgetResets(of: saved.name, throughMs: saved.properties[.resetAtMs]) }
        }
      }
    }
  }

  /// Unloads the topics that only this round needed.
  func leave() async {
    let visited: Set<TopicName> = state.withLockedValue { exchange(&$0.visited, with: []) }
    _ = await visited.sorted().concurrentMap(atOnce: 4 * Self.width) { [topics] in await topics.leave($0) }
  }

  private func note(_ change: (inout CaptureReport) -> Void) { state.withLockedValue { change(&$0.report) } }

  /// A former owner sees no new entries, and must not conclude that there are none.
  private func confirmLoadedTopics() async throws {
    let loaded: [Topic] = topics.present(in: order.namespace).sorted().compactMap(topics.loaded)
    _ = try await loaded.concurrentMap(atOnce: 4 * Self.width) { [self] topic in
      guard try await !topic.log.confirmOwnership() else { return }
      note { $0.noteUnknown(because: nil) }
      await topics.unload(topic)
    }
  }

  /// Copies that have begun come first, because they keep their topics from being trimmed.
  private func uncopied(with unchanged: [TopicName]) -> [TopicName] {
    let steps: [TopicName: TopicCapture.Step] = state.withLockedValue { $0.steps }
    let names: [TopicName] = steps.filter { $0.value.to.base < order.base }.keys.sorted() + unchanged
    return names.filter { steps[$0]?.to.copy != nil } + names.filter { steps[$0]?.to.copy == nil }
  }

  private func visit(_ names: [TopicName], _ changes: PackUploader, history: PackUploader?) async throws {
    // Rounds are short, because deletions wait for them.
    let deadline: NIODeadline = .now() + TimeAmount(min(interval, .seconds(4)))
    _ = try await names.concurrentMap(atOnce: Self.width) { [self] name in
      guard history == nil || .now() < deadline else { return note { ($0.hasMore, $0.isBaseComplete) = (true, false) } }
      do {
        guard let topic: Topic = try await load(name) else { return }
        try await withTaskExecutorPreference(topic.eventLoop) {
          try await save(topic, changes, history: history, until: deadline)
        }
      } catch {
        try changes.check()
        try history?.check()
        noteFailure(of: name, error, isHistory: history != nil)
      }
    }
  }

  private func noteFailure(of name: TopicName, _ error: any Error, isHistory: Bool) {
    note { report in
      (report.obstacle, report.isBaseComplete) = (report.obstacle ?? "failed to save topic \(name): \(error)", false)
      if !isHistory { report.coveredThroughMs = nil }
    }
  }

  private func load(_ name: TopicName) async throws -> Topic? {
    if let topic: Topic = topics.loaded(name) { return topic }
    if !topics.isPresent(name) { state.withLockedValue { _ = $0.visited.insert(name) } }
    return try await withTimeout(context.timeout, on: topics.group.next()) { [topics] in try await topics.visit(name) }
  }

  /// Must run in a task on the topic's loop.
  private func save(_ topic: Topic, _ changes: PackUploader, history: PackUploader?, until deadline: NIODeadline)
    async throws
  {
    try Task.checkCancellation()
    if topic.backup.cursor == nil { await topics.applyPolicies(to: topic) }
    // Trimming would be another change for a deletion to wait for.
    if topic.state == .closed { topic.log.trimFloor = .earliest }
    let earlier: TopicCapture.Step? = state.withLockedValue { $0.steps[topic.name] }
    let capture: TopicCapture = try TopicCapture(topic, context, continuing: earlier)
    defer {
      state.withLockedValue { $0.steps[topic.name] = capture.step }
      note { $0.hasTransactions = $0.hasTransactions || capture.hasTransactions }
    }
    if let reason: BackupProgress.Interruption = capture.step.from.interruption {
      note { ($0.skipReason, $0.coveredThroughMs, $0.isBaseComplete) = (reason.explanation, nil, false) }
    }
    if earlier == nil { note(try await capture.saveChanges(to: changes, until: deadline), of: topic.name) }
    guard let history else { return }
    try await capture.saveHistory(to: history, until: deadline)
    if capture.step.to.base < order.base { note { ($0.hasMore, $0.isBaseComplete) = (true, false) } }
  }

  private func note(_ outcome: TopicCapture.Outcome, of name: TopicName) {
    note { report in
      // A time from a faster clock does not say how far the topic is behind.
      report.limitCoverage(to: outcome.coveredThroughMs.flatMap { $0 == .max || $0 <= WallClock.nowMs() ? $0 : nil })
      report.hasMore = report.hasMore || outcome.hasMore
      if let open = outcome.undecided, report.startedAtMs - open.storedAtMs > 2 * interval.milliseconds {
        report.obstacle = report.obstacle ?? "transaction \(open.id) is open in topic \(name)"
      }
    }
  }
}
