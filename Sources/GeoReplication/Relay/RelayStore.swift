import EventLoops
import Telemetry
import TopicLog
import Topics

/// Saves a topic's ``RelayRecord`` together with the position from which the log is kept. Confined to the topic's loop.
///
/// An outdated record only makes the relay read entries again, so it is written rarely.
struct RelayStore {
  private static let interval: TimeAmount = .seconds(2)

  private let topic: Topic
  /// What was last handed to the cursor.
  private(set) var record: RelayRecord = RelayRecord()
  private var writtenAt: NIODeadline = .distantPast

  init(of topic: Topic) {
    self.topic = topic
    do {
      if let saved = topic.relayCursor.relay { record = try RelayRecord(decoding: saved.record) }
    } catch {
      topic.logger.error("failed to read the relay state; rebuilding it from the log", metadata: ["reason": "\(error)"])
    }
  }

  /// Returns when to call again if the record could not be written yet.
  mutating func writeIfDue(_ new: RelayRecord, pin: Position, now: NIODeadline) -> NIODeadline? {
    let savedPin: Position = topic.relayCursor.relay?.pin ?? .latest
    guard new != record || pin != savedPin else { return nil }
    guard now >= writtenAt + Self.interval || pin < savedPin else { return writtenAt + Self.interval }
    write(new, pin: pin)
    return nil
  }

  mutating func write(_ new: RelayRecord, pin: Position) {
    guard new != record || pin != topic.relayCursor.relay?.pin else { return }
    (record, writtenAt) = (new, .now())
    do { topic.relayCursor.relay = CursorReplication(record: try new.encoded(), pin: pin) } catch {
      topic.log.fence(violating: .permittedRegion, "the relay state cannot be encoded: \(error)")
    }
  }
}
