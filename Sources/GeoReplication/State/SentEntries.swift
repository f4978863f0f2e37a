import TopicLog

/// Which of a topic's entries a remote region can have: what it says of any other is not believed.
struct SentEntries: Sendable {
  /// Nothing behind it was ever sent.
  private(set) var last: Position
  private var hasSent = false
  /// The first entry that a Pulsar cluster took for a duplicate when it was new, until it takes it.
  private(set) var dropped: Position?

  /// - Parameters:
  ///   - head: where the log ends: up to there an earlier process may have sent everything.
  ///   - dropped: as an earlier process left it.
  init(head: Position, dropped: Position? = nil) {
    last = head
    self.dropped = dropped
  }

  /// No earlier process sent anything.
  mutating func begin() {
    if !hasSent { last = .earliest }
  }

  /// An entry is being sent. Returns whether it was certainly never sent before.
  mutating func add(_ position: Position) -> Bool {
    let isNew = position > last
    last = max(last, position)
    hasSent = true
    return isNew
  }

  /// Entries up to `position` were sent to another region, which may have passed them on.
  mutating func allow(through position: Position) { last = max(last, position) }

  /// Whether the remote can have everything up to `watermark`.
  ///
  /// Before the first entry it can have anything: the topic may have been deleted here and made again.
  func covers(_ watermark: Position) -> Bool { !hasSent || watermark <= last }

  /// The remote says that it had an entry before it was sent. Returns false if that cannot be: it has dropped the entry.
  mutating func canHaveHad(_ position: Position, isNew: Bool) -> Bool {
    guard isNew || dropped.map({ position >= $0 }) ?? false else { return true }
    dropped = min(dropped ?? position, position)
    return false
  }

  /// The remote stored an entry.
  mutating func stored(_ position: Position) {
    if let dropped, position >= dropped { self.dropped = nil }
  }
}
