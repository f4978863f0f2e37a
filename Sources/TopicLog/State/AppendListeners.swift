/// The callbacks that a log calls after it has confirmed appends.
struct AppendListeners {
  private var listeners: [(id: TopicLog.ListenerID, call: () -> Void)] = []
  private var nextID: UInt64 = 1

  mutating func add(_ listener: @escaping () -> Void) -> TopicLog.ListenerID {
    let id: TopicLog.ListenerID = TopicLog.ListenerID(rawValue: nextID)
    nextID += 1
    listeners.append((id, listener))
    return id
  }

  mutating func remove(_ id: TopicLog.ListenerID) { listeners.removeAll { $0.id == id } }
  mutating func removeAll() { listeners = [] }

  /// A copy, because a listener may add or remove listeners.
  var all: [(id: TopicLog.ListenerID, call: () -> Void)] { listeners }
}
