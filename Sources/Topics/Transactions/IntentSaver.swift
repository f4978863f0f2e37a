import Bytes
import EventLoops
import Subscriptions

/// Tells a topic's transactions when the cursors have saved their intents. Confined to the topic's loop.
final class IntentSaver: @unchecked Sendable {
  /// Nothing but the topic's memory waits for a save, so many commits share one.
  private static let delay: TimeAmount = .milliseconds(200)

  private var subscriptions: Set<Name> = []
  private var waiting: [() -> Void] = []
  private var isScheduled: Bool = false

  /// The intents are applied to these subscriptions.
  func save(_ names: some Sequence<Name>, of topic: Topic, then completions: [() -> Void]) {
    subscriptions.formUnion(names)
    waiting += completions
    schedule(in: Self.delay, topic)
  }

  private func schedule(in delay: TimeAmount, _ topic: Topic) {
    guard !isScheduled, !waiting.isEmpty, topic.state != .closed else { return }
    isScheduled = true
    topic.eventLoop.scheduleTask(in: delay) { [self, weak topic] () -> Void in
      guard let topic else { return }
      Task(on: topic.eventLoop) { await self.saveNow(topic) }
    }
  }

  private func saveNow(_ topic: Topic) async {
    let (names, completions): (Set<Name>, [() -> Void]) = (subscriptions, waiting)
    (subscriptions, waiting) = ([], [])
    var isSaved: Bool = true
    for name in names.sorted() {
      guard let subscription: Subscription = topic.subscriptions[name.text], subscription.isDurable else { continue }
      do {
        try await subscription.cursor.flush()
        // The cursor logs that it has more holes than it can save.
        if subscription.cursor.unsavedEntries > 0 { isSaved = false }
      } catch {
        isSaved = false
      }
    }
    isScheduled = false
    // A closed topic has no subscriptions to look at.
    guard topic.state != .closed else { return }
    if isSaved {
      for completion in completions { completion() }
    } else {
      subscriptions.formUnion(names)
      waiting += completions
    }
    schedule(in: isSaved ? Self.delay : .seconds(1), topic)
  }
}
