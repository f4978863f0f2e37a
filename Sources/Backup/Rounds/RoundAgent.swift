import Catalog
import EventLoops
import Ownership

/// Runs a broker's part of each round in the background, so that the leader's requests are short and safe to repeat.
/// Thread-safe.
final class RoundAgent: Sendable {
  private struct Job {
    let round: UInt64
    let ticket: UInt64
    let task: Task<Void, Never>
    var answer: BackupAnswer?
    var commit: Task<Void, Never>?
  }

  private let site: BackupSite
  private let jobs: NIOLockedValueBox<[NamespaceName: Job]> = NIOLockedValueBox([:])
  private let finished: ChangeSignal

  init(_ site: BackupSite) { (self.site, finished) = (site, ChangeSignal(on: site.loop)) }

  func capture(_ order: CaptureOrder, recorded: UInt64?) async -> BackupAnswer {
    if let recorded { commit(order.namespace, ticket: recorded) }
    let superseded: Job? = jobs.withLockedValue { jobs in
      guard jobs[order.namespace]?.round != order.round else { return nil }
      let (ticket, commit) = (Chance.number(in: 1...UInt64(1) << 53), jobs[order.namespace]?.commit)
      let task: Task<Void, Never> = Task(on: site.loop) { await self.run(order, ticket: ticket, after: commit) }
      return jobs.updateValue(Job(round: order.round, ticket: ticket, task: task), forKey: order.namespace)
    }
    superseded?.task.cancel()
    _ = await finished.wait(atMost: site.settings.pollTime) { answer(to: order) != nil }
    return answer(to: order) ?? BackupAnswer()
  }

  func commit(_ namespace: NamespaceName, ticket: UInt64) {
    jobs.withLockedValue { jobs in
      guard let job = jobs[namespace], job.ticket == ticket, job.commit == nil else { return }
      jobs[namespace]?.commit = Task(on: site.loop) { [site] in await site.capture.commit(namespace, round: ticket) }
    }
  }

  func forget(_ namespace: NamespaceName) {
    let job: Job? = jobs.withLockedValue { $0.removeValue(forKey: namespace) }
    job?.task.cancel()
    job?.commit?.cancel()
  }

  private func answer(to order: CaptureOrder) -> BackupAnswer? {
    guard let job = jobs.withLockedValue({ $0[order.namespace] }), job.round == order.round else {
      return BackupAnswer(failure: "another round has started")
    }
    return job.answer
  }

  private func run(_ order: CaptureOrder, ticket: UInt64, after commit: Task<Void, Never>?) async {
    // Otherwise this round would save the previous round's entries again.
    await commit?.value
    var (own, answer): (CaptureOrder, BackupAnswer) = (order, BackupAnswer(ticket: ticket))
    own.round = ticket
    do {
      guard let policy = try await site.registry.storedPolicies(of: order.namespace)?.backup,
        policy.series == order.series
      else { throw BackupError(.invalid, "the backup policy has changed") }
      let series: SeriesStore = try await site.open(policy)
      try Task.checkCancellation()
      answer.report = try await site.capture.capture(own, into: series)
    } catch {
      answer.failure = "\(error)"
    }
    jobs.withLockedValue { if $0[order.namespace]?.ticket == ticket { $0[order.namespace]?.answer = answer } }
    finished.signal()
  }
}
