import Topics
import Catalog
import EventLoops
import TopicLog

/// What is known of the stored topics that nobody has loaded. While a topic is not loaded, nothing of it changes: it is
/// looked at once.
final class IdleTopics: Sendable {
  private struct State {
    var topics: [TopicName: IdleTopic] = [:]
    /// Topics that are being looked at, with the number of the look: one that was loaded meanwhile saw what was before.
    var looks: [TopicName: UInt64] = [:]
    var nextLook: UInt64 = 0
  }

  private let state = NIOLockedValueBox(State())

  subscript(name: TopicName) -> IdleTopic? { state.withLockedValue { $0.topics[name] } }

  /// All of them.
  var all: [TopicName: IdleTopic] { state.withLockedValue { $0.topics } }

  /// Begins a look at what is stored, which ``seen(_:_:look:)`` ends.
  func beginLook(at name: TopicName) -> UInt64 {
    state.withLockedValue { state in
      state.nextLook += 1
      state.looks[name] = state.nextLook
      return state.nextLook
    }
  }

  /// What a look has found; nil for nothing.
  func seen(_ name: TopicName, _ topic: IdleTopic?, look: UInt64) {
    state.withLockedValue { state in
      guard state.looks[name] == look else { return }
      state.looks[name] = nil
      state.topics[name] = topic
    }
  }

  /// Changes what is known of a topic.
  func update(_ name: TopicName, _ change: (inout IdleTopic) -> Void) {
    state.withLockedValue { state in
      guard var topic = state.topics[name] else { return }
      change(&topic)
      state.topics[name] = topic
    }
  }

  /// The topic is loaded: what is known of it holds no longer.
  func forget(_ name: TopicName) {
    state.withLockedValue { state in
      state.looks[name] = nil
      state.topics[name] = nil
    }
  }

  /// The topic was closed like this; nil if that is not known.
  func left(_ name: TopicName, _ topic: IdleTopic?) {
    state.withLockedValue { state in
      state.looks[name] = nil
      state.topics[name] = topic
    }
  }

  /// Forgets the topics that do not exist any more.
  func keep(_ names: Set<TopicName>) {
    state.withLockedValue { state in
      guard state.topics.count > 0 else { return }
      state.topics = state.topics.filter { names.contains($0.key) }
    }
  }

  /// Forgets the topics that another broker may change from now on.
  func forget(where hasLeft: (TopicName) -> Bool) {
    for name in state.withLockedValue({ Array($0.topics.keys) + $0.looks.keys }) where hasLeft(name) { forget(name) }
  }
}
