import Bytes
import EventLoops
import PulsarWire
import Subscriptions
import Transactions

/// Applies the intents of other regions, and holds a subscription's messages back until then. Confined to the topic's loop.
final class IntentReceiver: @unchecked Sendable {
  private let saver: IntentSaver
  /// Only those that are not settled. The subscription need not exist yet.
  private var bySubscription: [Name: ReplicatedIntents] = [:]
  private var completions: [() -> Void] = []
  private var isDue: Bool = false
  private var isRunning: Bool = false

  init(saver: IntentSaver) { self.saver = saver }

  func store(_ progress: SubscriptionReport.Progress, of id: TransactionID, for name: Name, in topic: Topic) {
    bySubscription[name, default: ReplicatedIntents()].store(progress, of: id)
    inform(name, in: topic)
  }

  func end(
    _ id: TransactionID, _ outcome: TransactionOutcome, _ progress: SubscriptionReport.Progress, from region: String,
    for name: Name, in topic: Topic
  ) {
    switch outcome {
    case .committed: bySubscription[name, default: ReplicatedIntents()].commit(progress, of: id, from: region)
    case .aborted, .void: bySubscription[name]?.abort(id)
    }
    inform(name, in: topic)
  }

  /// Applies what has ended so far, and then has it saved.
  func apply(in topic: Topic, saved: (() -> Void)?) {
    if let saved { completions.append(saved) }
    isDue = true
    guard !isRunning else { return }
    isRunning = true
    Task(on: topic.eventLoop) { [self] in
      while isDue, topic.state != .closed { await applyRound(in: topic) }
      isRunning = false
    }
  }

  func filter(_ progress: SubscriptionReport.Progress, from region: String, for name: Name)
    -> SubscriptionReport.Progress
  {
    bySubscription[name]?.filter(progress, from: region) ?? progress
  }

  func isSettled(_ name: Name) -> Bool { bySubscription[name]?.isSettled != false }

  /// Tells a subscription whether it has to wait.
  func inform(_ name: Name, in topic: Topic) {
    guard let isSettled: Bool = bySubscription[name]?.isSettled else { return }
    if isSettled { bySubscription[name] = nil }
    guard let subscription: Subscription = topic.subscriptions[name.text], subscription.isDurable else { return }
    subscription.requireTransactions().awaitsOtherRegions = !isSettled
    subscription.requireBarrier()
  }

  private func applyRound(in topic: Topic) async {
    let (names, round): ([Name], [() -> Void]) = (bySubscription.keys.sorted(), completions)
    (completions, isDue) = ([], false)
    let work: [[ReplicatedIntents.Batch]] = names.map { bySubscription[$0]?.beginApplying() ?? [] }
    for (name, batches) in zip(names, work) where !batches.isEmpty {
      for batch in batches {
        var delayMs: Int64 = 10
        while await !topic.subscriptionSync.requireHost().inbox.apply(batch, to: name.text, in: topic) {
          guard topic.state != .closed else { return }
          await pauseUnlessCancelled(for: .milliseconds(delayMs))
          delayMs = min(2 * delayMs, 1000)
        }
      }
      bySubscription[name]?.finishApplying()
      inform(name, in: topic)
    }
    saver.save(zip(names, work).filter { !$1.isEmpty }.map(\.0), of: topic, then: round)
  }
}

extension Subscription {
  /// From now on, its reports have a ``ReportBarrier``.
  func requireBarrier() {
    if cursor.properties[.hasIntents] == nil { cursor.properties[.hasIntents] = 1 }
  }
}
