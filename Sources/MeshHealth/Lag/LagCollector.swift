import AdminClient
import EventLoops
import Statistics

/// Asks the regions of a mesh for their reports in parallel, and remembers the last answer of each.
package actor LagCollector {
  /// A region to ask.
  package struct Target: Sendable, Equatable {
    /// Its name, if that is known before it answers.
    package var name: String?
    package var adminURL: String

    package init(name: String?, adminURL: String) { (self.name, self.adminURL) = (name, adminURL) }
  }

  /// The last answer from each admin URL.
  package struct Memory: Codable, Sendable {
    package var reports: [String: LagReport] = [:]
    /// When each arrived, in milliseconds since 1970 by the asking machine's clock.
    package var receivedAtMs: [String: Int64] = [:]

    package init() {}

    package func status(from url: String, minimumAgeMs: Int64 = 0, nowMs: Int64) -> RelayedStatus? {
      guard let report = reports[url], let receivedAtMs = receivedAtMs[url] else { return nil }
      let ageMs: Int64 = max(minimumAgeMs, nowMs &- receivedAtMs)
      return RelayedStatus(status: RegionStatus(report: report), ageMs: ageMs, via: report.region)
    }
  }

  private typealias Outcome = Result<MeshReports, any Error>

  /// How long to wait for a relayed report that is due, and how often to ask for it.
  private static let followUp: (limit: TimeAmount, interval: Duration) = (.seconds(4), .milliseconds(250))
  /// The least time for that, even if the first requests took the whole timeout.
  private static let grace: TimeAmount = .milliseconds(600)

  private let targets: [Target]
  private let timeout: Duration
  private let fetch: @Sendable (Int) async throws -> MeshReports
  /// Keep it to show old figures with their age in a later run.
  package private(set) var memory: Memory
  /// When each target last answered, and since when it has failed, on the monotonic clock.
  private var answeredAtMs: [Int: Int64] = [:]
  private var failingSinceMs: [Int: Int64] = [:]

  /// - Parameter fetch: asks the target with the given index.
  package init(
    targets: [Target], timeout: Duration = .seconds(5), memory: Memory = Memory(),
    fetch: @escaping @Sendable (Int) async throws -> MeshReports
  ) {
    (self.targets, self.timeout, self.memory, self.fetch) = (targets, timeout, memory, fetch)
  }

  /// Asks all regions, and returns what is known when the timeout ends.
  /// - Parameter awaitsBacklogs: whether to wait a moment for a backlog that is being measured.
  package func collect(withSubscriptions: Bool = false, awaitsBacklogs: Bool = false, nowMs: @Sendable () -> Int64)
    async -> MeshLag
  {
    let askedAtMs = nowMs()
    return await view(awaitsBacklogs: awaitsBacklogs, nowMs: nowMs).lag(
      asOfMs: askedAtMs, withSubscriptions: withSubscriptions)
  }

  package func view(awaitsBacklogs: Bool = false, nowMs: @Sendable () -> Int64) async -> MeshView {
    let (start, startMs) = (NIODeadline.now(), Self.monotonicMs)
    var outcomes = await ask(Array(targets.indices), until: start + TimeAmount(timeout))
    var view = MeshView(answers(outcomes, startMs: startMs, nowMs: nowMs()))
    let now = NIODeadline.now()
    let end = min(now + Self.followUp.limit, max(start + TimeAmount(timeout), now + Self.grace))
    func isDue(_ view: MeshView) -> Bool { view.isProvisional || awaitsBacklogs && view.isMeasuring }
    while isDue(view), NIODeadline.now() < end, !Task.isCancelled {
      let relays = outcomes.filter { (try? $0.value.outcome.get()) != nil }.map(\.key)
      for (index, result) in await ask(relays, until: end) {
        if case .success = result.outcome { outcomes[index] = result }
      }
      view = MeshView(answers(outcomes, startMs: startMs, nowMs: nowMs()))
      if isDue(view) { await pauseUnlessCancelled(for: Self.followUp.interval) }
    }
    return view
  }

  private static var monotonicMs: Int64 { Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000) }

  private func answers(_ outcomes: [Int: (outcome: Outcome, atMs: Int64)], startMs: Int64, nowMs: Int64)
    -> [MeshView.Answer]
  {
    targets.enumerated().map { index, target in
      let url = target.adminURL
      var answer = MeshView.Answer(name: target.name, adminURL: url)
      switch outcomes[index] {
      case (.success(let reports), let atMs)?:
        (answer.reports, answer.atMs) = (reports, atMs)
        memory.reports[url] = reports.local.report
        memory.receivedAtMs[url] = nowMs - (Self.monotonicMs - atMs)
        (answeredAtMs[index], failingSinceMs[index]) = (atMs, nil)
        return answer
      case (.failure(let error), _)?:
        (answer.problem, answer.httpStatus) = (describe(error), (error as? AdminClientError)?.status)
      case nil: answer.problem = timedOut
      }
      answer.atMs = failingSinceMs[index] ?? startMs
      failingSinceMs[index] = answer.atMs
      answer.remembered = memory.status(
        from: url, minimumAgeMs: answeredAtMs[index].map { Self.monotonicMs - $0 } ?? 0, nowMs: nowMs)
      return answer
    }
  }

  private var timedOut: String { "no answer within \(Humanize.seconds(timeout / Duration.seconds(1)))" }

  /// Without the URL, which the screen shows anyway.
  private func describe(_ error: any Error) -> String {
    if case .timeout? = error as? AdminClientError { return timedOut }
    if case .unreachable(_, let reason)? = error as? AdminClientError { return reason }
    return "\(error)"
  }

  /// The outcomes that arrive in time. It does not wait for cancelled requests, because connecting cannot be interrupted.
  private func ask(_ indices: [Int], until deadline: NIODeadline) async -> [Int: (outcome: Outcome, atMs: Int64)] {
    var outcomes: [Int: (outcome: Outcome, atMs: Int64)] = [:]
    guard !indices.isEmpty else { return outcomes }
    let (stream, continuation) = AsyncStream.makeStream(of: (Int, Outcome).self)
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let requests: [Task<Void, Never>] = indices.map { index in
      Task(on: loop) { [fetch] in
        do {
          let answer = try await fetch(index)
          continuation.yield((index, .success(answer)))
        } catch {
          continuation.yield((index, .failure(error)))
        }
      }
    }
    let timer = loop.scheduleTask(deadline: deadline) { continuation.finish() }
    defer {
      timer.cancel()
      for request in requests { request.cancel() }
    }
    for await (index, outcome) in stream {
      outcomes[index] = (outcome, Self.monotonicMs)
      if outcomes.count == indices.count { break }
    }
    return outcomes
  }
}
