import Broker
import Catalog
import EventLoops
import Failover

/// Finds the standbys that show void transactions. That reads whole topics, so it runs in the background, and again only if
/// the result can have changed. Thread-safe.
final class VoidOutputWatch: Sendable {
  private struct Check {
    let epoch: Int
    let firstSeen: NIODeadline = .now()
    /// Of the standby's ``CopyRecord``, which a refill or a restore changes.
    var revision: Int64?
    var due: NIODeadline = .distantPast
    var task: Task<Void, Never>?
    var output: VoidOutput?
    var failure: String?
  }

  /// The time that the active region gets for its verdicts.
  private static let judging: TimeAmount = .seconds(30)
  /// The limit of one comparison, and the pause after one that is unlikely to end differently soon.
  private static let patience: TimeAmount = .minutes(10)
  private static let mostAtOnce: Int = 4

  private let broker: Broker
  private let loop: any EventLoop
  private let checks: NIOLockedValueBox<[Standby: Check]> = NIOLockedValueBox([:])

  init(_ broker: Broker, on loop: any EventLoop) { (self.broker, self.loop) = (broker, loop) }

  /// The latest result, and what has not been checked. Starts a check if one is due.
  func result(for standby: Standby, _ answer: ReadinessCall.Answer) -> (output: VoidOutput?, unchecked: [String]) {
    let home: NamespaceHome = broker.resolver.home(of: standby.namespace)
    let allowsLoss: Bool = answer.state.auto.map { $0.policy.allowsLoss || $0.policy.continuesAlone } ?? false
    guard VoidOutput.isPossible(in: answer.state, home),
      allowsLoss || home.takeover.map({ $0.losslessIn == nil }) == true
    else {
      checks.withLockedValue { $0.removeValue(forKey: standby) }?.task?.cancel()
      return (nil, [])
    }
    let subject: String = "the void transactions of \(standby.region)"
    guard answer.examinesTopics == true else { return (nil, ["\(subject), because it runs an earlier release"]) }
    let check: Check = checks.withLockedValue { all in
      if all[standby]?.epoch != home.epoch { all.removeValue(forKey: standby)?.task?.cancel() }
      var check: Check = all[standby] ?? Check(epoch: home.epoch)
      let revision: Int64? = answer.state.copy?.revision
      if check.task == nil, answer.state.home.epoch == home.epoch, answer.refill == nil,
        check.revision != revision || .now() >= check.due, all.values.count(where: { $0.task != nil }) < Self.mostAtOnce
      {
        check.revision = revision
        check.task = Task(on: loop) { await self.run(standby, in: home.epoch) }
      }
      all[standby] = check
      return check
    }
    let reason: String? = check.failure ?? (check.output == nil ? "the comparison has not finished" : nil)
    return (check.output, reason.map { ["\(subject): \($0)"] } ?? [])
  }

  /// For a move, which must not rely on a comparison that has failed or is not finished. Nil if there is nothing to compare.
  func currentResult(for standby: Standby, _ answer: ReadinessCall.Answer) async throws -> VoidOutput? {
    guard answer.examinesTopics == true,
      VoidOutput.isPossible(in: answer.state, broker.resolver.home(of: standby.namespace))
    else { return nil }
    return try await compare(standby)
  }

  /// Forgets all other standbys.
  func keep(only standbys: Set<Standby>) {
    checks.withLockedValue { all in
      for standby in Set(all.keys).subtracting(standbys).sorted() { all.removeValue(forKey: standby)?.task?.cancel() }
    }
  }

  private func compare(_ standby: Standby) async throws -> VoidOutput {
    try await withTimeout(Self.patience) { [broker] in
      try await VoidOutput(
        of: standby.namespace, in: (standby.region, ExaminedRegion(region: standby.region, broker: broker)),
        active: (broker.policies.localCluster, broker.refill))
    }
  }

  private func run(_ standby: Standby, in epoch: Int) async {
    let begun: NIODeadline = .now()
    var (output, failure): (VoidOutput?, String?) = (nil, nil)
    do {
      output = try await compare(standby)
    } catch {
      failure = String("\(error)".prefix(200))
    }
    checks.withLockedValue { all in
      guard var check = all[standby], check.epoch == epoch, !Task.isCancelled else { return }
      (check.task, check.output, check.failure) = (nil, output ?? check.output, failure)
      if begun < check.firstSeen + (failure == nil ? Self.judging : Self.patience) {
        check.due = .now() + Self.judging
      } else {
        // Retention can remove the output.
        check.due = output?.void.isEmpty == true ? .distantFuture : .now() + Self.patience
      }
      all[standby] = check
    }
  }
}

/// A standby whose topics the active region reads over the link.
private struct ExaminedRegion: RefillSite {
  let region: String
  let broker: Broker

  private var unsupported: FailoverError { FailoverError(.refused, "\(region) does not accept that call over a link") }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await send(.topics(after: after), about: namespace)
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    var answers: [RefillAnswer] = []
    // Questions and answers can list thousands of transactions.
    for start in stride(from: 0, to: steps.count, by: 8) {
      let part: [RefillAnswer] = try await send(.examine(steps: Array(steps[start...].prefix(8))), about: namespace)
      answers += part
    }
    guard answers.count == steps.count else { throw unsupported }
    return answers
  }

  func refillState(of namespace: NamespaceName, to target: String) throws -> RefillState { throw unsupported }
  func store(_ order: RefillOrder, in namespace: NamespaceName) throws -> RefillState { throw unsupported }
  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored: String?) throws -> RefillState {
    throw unsupported
  }

  private func send<Value: Decodable>(_ call: ReadinessCall, about namespace: NamespaceName) async throws -> Value {
    guard let value: Value = try await call.send(to: region, about: namespace, from: broker) else { throw unsupported }
    return value
  }
}
