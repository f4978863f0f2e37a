import EventLoops
import Subscriptions
import TopicLog

/// When the oldest entry of a topic's backlog was stored. The entry is read again only after the slowest cursor has moved.
struct BacklogAge: Sendable {
  /// How long a reading stands in for that of a cursor that has moved on.
  private static let validMs: Int64 = 120_000

  let position: Position
  let storedMs: Int64
  let readAtMs: Int64

  /// The age of a backlog that now starts at `oldest`; nil if this reading says nothing about it.
  func seconds(from oldest: Position, nowMs: Int64) -> Int64? {
    if oldest == position { return max(0, nowMs - storedMs) / 1000 }
    return oldest > position && nowMs - readAtMs <= Self.validMs ? max(0, readAtMs - storedMs) / 1000 : nil
  }
}

extension Topic {
  /// The oldest entry that a cursor still needs.
  var backlogStart: (position: Position, cursor: String)? {
    guard let cursor = slowestCursor, case let next = log.position(after: cursor.markDelete), next <= log.lastConfirmed
    else { return nil }
    return (next, cursor.name)
  }

  var oldestBacklog: (ageSeconds: Int64, cursor: String)? {
    guard let age = backlog.age, let start = backlogStart else { return nil }
    return age.seconds(from: start.position, nowMs: WallClock.nowMs()).map { ($0, start.cursor) }
  }

  /// The entry to read for the age of the backlog, and the time of the last reading; nil if none is needed. On the loop.
  package var unreadBacklogStart: (position: Position, lastReadMs: Int64)? {
    guard state == .open, let start = backlogStart?.position, start != backlog.age?.position else { return nil }
    return (start, backlog.age?.readAtMs ?? 0)
  }

  package func readBacklogAge(at position: Position) async throws {
    guard let entry = try await read(from: position, maxEntries: 1, maxBytes: 1).first else { return }
    let age = BacklogAge(
      position: entry.position, storedMs: EntryTime.storedMs(entry.payload), readAtMs: WallClock.nowMs())
    await eventLoop.perform { self.backlog.record(age) }
  }
}

extension IdleTopic {
  /// The oldest entry that a subscription has not acknowledged.
  package var backlogStart: Position? { subscriptions.compactMap(\.cursor.next).min() }
}
