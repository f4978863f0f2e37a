/// Holds back every action until the votes that were changed before it are durable.
struct Outbox<Home: ElectedHome>: Sendable {
  /// Beyond this many actions that wait for a write, messages are dropped. Their senders repeat them.
  private static var longestQueue: Int { 10_000 }

  private var changes: [String: StoredVote<Home>?] = [:]
  private var notes: [String: [ElectionMessage<Home>.Note]] = [:]
  private var queued: [ElectionAction<Home>] = []
  /// What waits for the write in progress; nil if there is none.
  private var behindWrite: [ElectionAction<Home>]?
  private var released: [ElectionAction<Home>] = []

  mutating func store(_ vote: StoredVote<Home>?, for namespace: String) { changes.updateValue(vote, forKey: namespace) }

  mutating func add(_ action: ElectionAction<Home>) { queued.append(action) }

  mutating func send(_ message: ElectionMessage<Home>, to peer: String) {
    if behindWrite == nil || queued.count < Self.longestQueue { queued.append(.send(message, to: peer)) }
  }

  mutating func note(_ body: ElectionMessage<Home>.Body, about namespace: String, to peer: String) {
    notes[peer, default: []].append(ElectionMessage<Home>.Note(namespace: namespace, body: body))
  }

  mutating func writeFinished() { (released, behindWrite) = (behindWrite ?? [], nil) }

  /// What may be done now.
  mutating func drain() -> [ElectionAction<Home>] {
    if !notes.isEmpty {
      for (peer, all) in notes.sorted(by: { $0.key < $1.key }) {
        for page in all.pages { send(.notes(page), to: peer) }
      }
      notes = [:]
    }
    var actions: [ElectionAction<Home>] = released
    released = []
    guard behindWrite == nil else { return actions }
    if changes.isEmpty {
      actions += queued
    } else {
      actions.append(.store(changes))
      (changes, behindWrite) = ([:], queued)
    }
    queued = []
    return actions
  }
}

extension Array {
  /// Parts that fit into a message; at least one.
  var pages: [[Element]] {
    let size: Int = ElectionLimits.itemsPerMessage
    if count <= size { return [self] }
    return stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
  }
}
