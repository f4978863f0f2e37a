import Access
import Broker
import Catalog
import EventLoops
import Telemetry
import Topics

/// Reads topics in the background, one at a time, to count the messages of a lost region that other regions lack.
/// A survey never waits for it.
final class MissingMessageCounter: Sendable {
  /// The answer to a question stays valid until one of its fields changes.
  struct Question: Hashable, Sendable {
    var topic: TopicName
    var origin: OriginKey
    var last: OriginPosition
    var firstEntry: OriginPosition?
    var watermarks: [String: OriginPosition]
  }

  /// The work that the last survey asked for.
  struct Wanted: Sendable {
    /// Namespaces whose topics must be loaded.
    var namespaces: Set<NamespaceName> = []
    /// The lost regions whose watermarks are needed.
    var lost: Set<OriginKey> = []
    /// Whether some region may lack their messages. Otherwise the report needs only the time of the newest one.
    var isCompared: Bool = false
    var counts: [Question: (topic: Topic, receivedByMs: Int64?)] = [:]

    /// Whether the topics that were loaded for this work also serve `later`.
    func covers(_ later: Wanted) -> Bool { later.lost.isSubset(of: lost) && (isCompared || !later.isCompared) }
  }

  private struct State {
    var wanted: Wanted = Wanted()
    var answers: [Question: MissingMessages] = [:]
    var loadedAt: [NamespaceName: NIODeadline] = [:]
    var failedAt: [Question: NIODeadline] = [:]
  }

  /// The interval for loading topics that have moved to this broker, and for retrying a failed count.
  private static let retryInterval: TimeAmount = .seconds(30)

  /// How many topics of a namespace stay loaded if no region can lack their messages.
  private static let uncomparedTopics: Int = 100

  private let broker: Broker
  private let logger: Logger
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(of broker: Broker, logger: Logger) { (self.broker, self.logger) = (broker, logger) }

  func answer(to question: Question) -> MissingMessages? { state.withLockedValue { $0.answers[question] } }

  func isLoaded(_ namespace: NamespaceName) -> Bool { state.withLockedValue { $0.loadedAt[namespace] != nil } }

  func want(_ wanted: Wanted) {
    broker.holder.releaseTopics(except: wanted.namespaces)
    state.withLockedValue { state in
      if !state.wanted.covers(wanted) { state.loadedAt = [:] }
      state.wanted = wanted
      state.answers = state.answers.filter { wanted.counts[$0.key] != nil }
      state.failedAt = state.failedAt.filter { wanted.counts[$0.key] != nil }
      state.loadedAt = state.loadedAt.filter { wanted.namespaces.contains($0.key) }
    }
  }

  func work() async {
    let start = state.withLockedValue { $0 }
    func isDue(_ last: NIODeadline?) -> Bool { last.map { NIODeadline.now() - $0 > Self.retryInterval } ?? true }
    for namespace in start.wanted.namespaces where isDue(start.loadedAt[namespace]) {
      var loadedAt: NIODeadline?
      await logger.attempt("load the topics of \(namespace)", level: .debug) {
        try await broker.holder.holdTopics(
          in: namespace, among: start.wanted.namespaces.count, lost: start.wanted.lost,
          atMost: start.wanted.isCompared ? .max : Self.uncomparedTopics)
        loadedAt = .now()
      }
      state.withLockedValue { $0.loadedAt[namespace] = start.wanted.covers($0.wanted) ? loadedAt : nil }
    }
    for (question, source) in start.wanted.counts where start.answers[question] == nil {
      guard !Task.isCancelled else { return }
      guard isDue(start.failedAt[question]), state.withLockedValue({ $0.wanted.counts[question] != nil }) else {
        continue
      }
      do {
        let answer = try await MissingMessages(
          of: question.origin, in: source.topic, after: question.watermarks, receivedByMs: source.receivedByMs)
        state.withLockedValue { $0.answers[question] = answer }
      } catch {
        state.withLockedValue { $0.failedAt[question] = .now() }
        logger.debug(
          "failed to count missing messages", metadata: ["topic": "\(question.topic)", "reason": "\(error)"])
      }
    }
  }
}
