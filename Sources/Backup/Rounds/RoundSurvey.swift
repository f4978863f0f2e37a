import Catalog
import EventLoops
import Ownership

/// Collects the brokers' reports for the leader, and lets their cursors advance afterwards.
struct RoundSurvey: Sendable {
  private let site: BackupSite
  private var answered: [(session: BrokerSession?, ticket: UInt64?)] = []
  private var recorded: [BrokerSession.ID?: UInt64] = [:]

  init(_ site: BackupSite) { self.site = site }

  /// A broker that fails does not keep the others' packs out of the manifest.
  mutating func collect(_ order: CaptureOrder, in series: SeriesStore) async -> [BackupAnswer] {
    let sessions: [BrokerSession?] = site.brokers
    let answers: [BackupAnswer] = await sessions.concurrentMap { [self] session in
      do {
        return try await report(of: session, order, in: series)
      } catch {
        return BackupAnswer(failure: site.attribute("\(error)", to: session))
      }
    }
    answered = zip(sessions, answers).map { ($0, $1.ticket) }
    return answers
  }

  mutating func commit(_ namespace: NamespaceName) async {
    recorded = answered.reduce(into: [:]) { $0[$1.session?.id] = $1.ticket }
    _ = await answered.concurrentMap { [site] session, ticket in
      // The next round repeats it.
      if let ticket { _ = try? await site.send(.commit(namespace: namespace, ticket: ticket), to: session) }
    }
  }

  private func report(of session: BrokerSession?, _ order: CaptureOrder, in series: SeriesStore) async throws
    -> BackupAnswer
  {
    let deadline: NIODeadline = .now() + site.settings.captureTimeout
    while .now() < deadline {
      try Task.checkCancellation()
      let answer: BackupAnswer = try await site.send(
        .capture(order: order, recorded: recorded[session?.id]), to: session)
      if let failure = answer.failure { throw BackupError(.invalid, failure) }
      guard let report = answer.report else { continue }
      if session != nil, let pack = report.packs.last { try await requireReadable(pack, in: series) }
      return answer
    }
    throw BackupError(.invalid, "timed out saving its topics to \(series.bucket.name)")
  }

  /// A broker that has joined since `backup enable` may have another key, or a directory of its own.
  private func requireReadable(_ pack: PackReference, in series: SeriesStore) async throws {
    do {
      _ = try await site.request(to: series.bucket.name) { try await series.index(of: pack) }
    } catch let error as BackupError {
      throw BackupError(error.kind, "\(error) on the leader; all brokers need the same store and key file")
    }
  }
}
