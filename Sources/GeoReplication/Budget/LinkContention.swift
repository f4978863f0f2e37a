import EventLoops

/// Tracks whether a backlog competes with a live topic or with another namespace, so that the link's queue has to be short.
struct LinkContention: Sendable {
  /// Stands for all streams that have no account in the budget.
  static let unbudgeted: Int = -1
  private static let liveMemory: TimeAmount = .seconds(30)
  private static let namespaceMemory: TimeAmount = .seconds(2)

  /// The last two live streams. Two are kept because one may turn out to be the backlog itself.
  private var latest: (stream: Int, until: NIODeadline) = (unbudgeted, .distantPast)
  private var previous: (stream: Int, until: NIODeadline) = (unbudgeted, .distantPast)
  private var lastBacklog: (group: Int, until: NIODeadline) = (0, .distantPast)
  private var sharedUntil: NIODeadline = .distantPast

  func exists(at now: NIODeadline) -> Bool { now < max(latest.until, previous.until, sharedUntil) }

  mutating func noteLive(_ stream: Int, now: NIODeadline) {
    if latest.stream != stream, latest.until > .distantPast { previous = latest }
    latest = (stream, now + Self.liveMemory)
  }

  mutating func noteBacklog(_ stream: Int, in group: Int, now: NIODeadline) {
    forget(stream)
    if group != lastBacklog.group { sharedUntil = lastBacklog.until }
    lastBacklog = (group, now + Self.namespaceMemory)
  }

  mutating func forget(_ stream: Int) {
    if latest.stream == stream { latest.until = .distantPast }
    if previous.stream == stream { previous.until = .distantPast }
  }
}
