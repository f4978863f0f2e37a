import EventLoops

/// Repeats a question often at first, and less often the longer its answer stays the same.
struct PollSchedule: Sendable {
  private let shortest: TimeAmount
  private let longest: TimeAmount
  private var since: NIODeadline = .distantPast
  private var last: NIODeadline = .distantPast

  init(from shortest: TimeAmount, to longest: TimeAmount, now: NIODeadline) {
    (self.shortest, self.longest, since) = (shortest, longest, now)
  }

  var next: NIODeadline {
    last + min(longest, max(shortest, .nanoseconds(last > since ? (last - since).nanoseconds / 8 : 0)))
  }

  mutating func asked(now: NIODeadline) { last = now }

  mutating func changed(now: NIODeadline) { since = now }
}
