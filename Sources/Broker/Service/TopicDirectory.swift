import Topics
import Catalog
import EventLoops

/// The topics that this broker has loaded or is loading. Each is loaded once, however many ask for it at the same time.
package final class TopicDirectory: Sendable {
  private struct Slot {
    var number: UInt64
    var stage: Stage
    /// When somebody who may use it last asked for it; nil if nobody has.
    var wantedMs: Int64?

    var loaded: LoadedTopic? { if case .loaded(let topic) = stage { topic } else { nil } }

    func topic() async throws -> LoadedTopic {
      switch stage {
      case .loading(let task): try await task.value
      case .loaded(let topic): topic
      }
    }
  }

  /// A task that has ended keeps its stack, which is larger than the topic.
  private enum Stage {
    case loading(Task<LoadedTopic, any Error>)
    case loaded(LoadedTopic)
  }

  private struct State {
    var slots: TopicTable<Slot> = TopicTable()
    /// Topics that are being closed or deleted: nobody may load them before that is done.
    var leaving: TopicTable<Task<Void, Never>> = TopicTable()
    var nextNumber: UInt64 = 0
    var isClosed = false
  }

  private let group: any EventLoopGroup
  private let state = NIOLockedValueBox(State())

  /// Topics are loaded on the loops of `group`.
  init(group: any EventLoopGroup) { self.group = group }

  /// The topic if it is loaded.
  func loaded(_ name: TopicName) -> LoadedTopic? {
    state.withLockedValue { state in
      guard let loaded = state.slots[name]?.loaded else { return nil }
      state.slots[name]?.wantedMs = WallClock.nowMs()
      return loaded
    }
  }

  /// Like ``loaded(_:)``, but it does not keep the topic from being unloaded.
  func observed(_ name: TopicName) -> LoadedTopic? { state.withLockedValue { $0.slots[name]?.loaded } }

  /// Whether the topic is loaded; nobody wants to use it.
  func isLoaded(_ name: TopicName) -> Bool {
    state.withLockedValue { $0.slots[name]?.loaded != nil }
  }

  /// Whether the topic is loaded, being loaded or being closed.
  func isPresent(_ name: TopicName) -> Bool {
    state.withLockedValue { $0.slots[name] != nil || $0.leaving[name] != nil }
  }

  /// Whether the topic is being closed or deleted.
  func isLeaving(_ name: TopicName) -> Bool { state.withLockedValue { $0.leaving[name] != nil } }

  /// The number of topics that are loaded or being loaded.
  package var count: Int { state.withLockedValue { $0.slots.count } }

  /// The persistent topics that nobody has asked for after `sinceMs`, each with the time of the last request.
  func unwanted(sinceMs: Int64) -> [(topic: Topic, idleSinceMs: Int64)] {
    state.withLockedValue { state in
      state.slots.values.compactMap { slot in
        guard case .persistent(let topic)? = slot.loaded, slot.wantedMs ?? .min <= sinceMs else { return nil }
        return (topic, slot.wantedMs ?? .min)
      }
    }
  }

  /// Every topic that is loaded.
  package var all: [LoadedTopic] {
    state.withLockedValue { $0.slots.values.compactMap(\.loaded) }
  }

  /// Every topic of a namespace that is loaded.
  func all(in namespace: NamespaceName) -> [LoadedTopic] {
    state.withLockedValue { $0.slots.part(of: namespace).values.compactMap(\.loaded) }
  }

  /// The topics that are loaded, being loaded or being closed.
  var present: [TopicName] { state.withLockedValue { Array($0.slots.keys) + $0.leaving.keys } }

  func present(in namespace: NamespaceName) -> [TopicName] {
    state.withLockedValue { Array($0.slots.part(of: namespace).keys) + $0.leaving.part(of: namespace).keys }
  }

  /// The topics of a namespace that are loaded or being loaded.
  func names(in namespace: NamespaceName) -> [TopicName] {
    state.withLockedValue { Array($0.slots.part(of: namespace).keys) }
  }

  /// The topic, loaded by `load` if it is not there yet. With `isVisit` it is not wanted for itself: see
  /// ``remove(_:unlessWantedAfterMs:_:)``.
  func get(
    _ name: TopicName, isVisit: Bool = false, load: @escaping @Sendable () async throws -> LoadedTopic
  ) async throws -> LoadedTopic {
    let (slot, isNew) = try await obtain(name, isVisit: isVisit, load)
    do {
      let topic = try await slot.topic()
      if isNew {
        state.withLockedValue { state in
          if state.slots[name]?.number == slot.number { state.slots[name]?.stage = .loaded(topic) }
        }
      }
      return topic
    } catch {
      state.withLockedValue { state in
        if state.slots[name]?.number == slot.number { state.slots[name] = nil }
      }
      throw error
    }
  }

  /// Shows the topic to sweeps while its load is still running. Only that load may call it.
  func noteLoaded(_ topic: LoadedTopic) { state.withLockedValue { $0.slots[topic.name]?.stage = .loaded(topic) } }

  private func obtain(
    _ name: TopicName, isVisit: Bool, _ load: @escaping @Sendable () async throws -> LoadedTopic
  ) async throws -> (Slot, isNew: Bool) {
    while true {
      var leaving: Task<Void, Never>?
      let found = try state.withLockedValue { state -> (Slot, isNew: Bool)? in
        leaving = state.leaving[name]
        if leaving != nil { return nil }
        if state.isClosed { throw BrokerError.notReady("The broker is shutting down") }
        if let slot = state.slots[name] {
          if !isVisit { state.slots[name]?.wantedMs = WallClock.nowMs() }
          return (slot, false)
        }
        state.nextNumber += 1
        let slot = Slot(
          number: state.nextNumber, stage: .loading(Task(on: group.next()) { try await load() }),
          wantedMs: isVisit ? nil : WallClock.nowMs())
        state.slots[name] = slot
        return (slot, true)
      }
      if let found { return found }
      await leaving?.value
    }
  }

  /// Runs `end` on the topic, or on nil if it is not loaded, while nobody can load it.
  func withdraw(_ name: TopicName, _ end: @escaping @Sendable (LoadedTopic?) async -> Void) async {
    while true {
      let (task, isOurs) = state.withLockedValue { state -> (Task<Void, Never>, Bool) in
        if let leaving = state.leaving[name] { return (leaving, false) }
        let slot: Slot? = state.slots[name].take()
        let task = Task(on: group.next()) {
          await end(try? await slot?.topic())
          self.state.withLockedValue { $0.leaving[name] = nil }
        }
        state.leaving[name] = task
        return (task, true)
      }
      await task.value
      if isOurs { return }
    }
  }

  /// Takes the topic out and runs `end` on it; who asks for it meanwhile waits. Nothing happens if it is not loaded, or,
  /// if anybody has asked for it after `limitMs`.
  func remove(
    _ name: TopicName, unlessWantedAfterMs limitMs: Int64 = .max, _ end: @escaping @Sendable (LoadedTopic) async -> Void
  ) async {
    let task = state.withLockedValue { state -> Task<Void, Never>? in
      if let leaving = state.leaving[name] { return leaving }
      guard let slot = state.slots[name], slot.wantedMs ?? .min <= limitMs else { return nil }
      state.slots[name] = nil
      // Closing hops to the topic's loop many times, which is cheapest from that loop.
      let task = Task(on: slot.loaded?.eventLoop ?? group.next()) {
        if let topic = try? await slot.topic() { await end(topic) }
        self.state.withLockedValue { $0.leaving[name] = nil }
      }
      state.leaving[name] = task
      return task
    }
    await task?.value
  }

  /// From now on nothing is loaded.
  func close() {
    state.withLockedValue { $0.isClosed = true }
  }
}
