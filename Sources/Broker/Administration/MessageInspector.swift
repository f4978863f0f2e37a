import Bytes
import Catalog
import PulsarWire
import Subscriptions
import TopicLog
import Topics

/// A message that was looked at without consuming it.
public struct PeekedMessage: Sendable {
  /// Where its entry is.
  public var position: Position
  /// What the broker noted when it stored it: time, index, origin.
  public var broker: BrokerEntryMetadataView?
  /// What its producer said about it.
  public var metadata: MessageMetadataView
  /// The payload as stored: perhaps compressed, perhaps a batch.
  public var payload: ByteBuffer
  /// See ``UncommittedEntry``.
  package var isAborted: Bool = false
  package var isHeldBack: Bool = false

  /// A message of its parts.
  public init(
    position: Position, broker: BrokerEntryMetadataView?, metadata: MessageMetadataView, payload: ByteBuffer
  ) {
    self.position = position
    self.broker = broker
    self.metadata = metadata
    self.payload = payload
  }
}

/// Reads the entries of a loaded topic, and moves no cursor. Thread-safe.
package struct LogBrowser: Sendable {
  package enum Step: Sendable {
    case entry(Position)
    /// Many acknowledged entries were skipped, and the search continues here.
    case resume(Position)
    case end
  }

  fileprivate let topic: Topic

  package static func cursorName(to region: String) -> String { Topic.replicatorCursorName(region) }

  /// Nil if the cursor does not exist.
  package func positions(of cursor: String) async -> (markDelete: Position, read: Position)? {
    await topic.perform { $0.log.cursors[cursor].map { ($0.markDelete, $0.readPosition) } }
  }

  package func last(atOrBefore start: Position) async -> Step {
    await topic.perform { topic in
      let start: Position = min(start, topic.log.lastVisible)
      return (topic.log.contains(start) ? start : topic.log.position(before: start)).map(Step.entry) ?? .end
    }
  }

  package func first(atOrAfter start: Position, unacknowledgedBy name: String?) async throws -> Step {
    try await topic.onLoop { topic in
      let cursor: TopicCursor? = name.flatMap { topic.log.cursors[$0] }
      if let name, cursor == nil { throw BrokerError.subscriptionNotFound(name, topic.name) }
      var next: Position = max(start, cursor?.markDelete ?? start)
      for _ in 0..<1000 {
        guard let found = topic.log.firstPosition(atOrAfter: next), found <= topic.log.lastVisible else { return .end }
        guard cursor?.isAcknowledged(found) == true else { return .entry(found) }
        next = topic.log.position(after: found)
      }
      return .resume(next)
    }
  }

  /// Nil if the entry has been trimmed, or is a transaction's record or an aborted message.
  package func entry(at position: Position) async throws -> LogEntry? { try await topic.visibleEntry(at: position) }
}

/// Reads stored messages and their positions without moving a cursor. Thread-safe.
public final class MessageInspector: Sendable {
  private let directory: TopicDirectory
  private let topics: TopicProvider
  private let idResolver: MessageIDResolver

  init(directory: TopicDirectory, topics: TopicProvider, idResolver: MessageIDResolver) {
    (self.directory, self.topics, self.idResolver) = (directory, topics, idResolver)
  }

  /// The `number`th entry, from 1, of a subscription's backlog. Throws `messageNotFound` if it is shorter.
  public func peekMessage(
    _ number: Int, of subscription: String, on name: TopicName
  ) async throws -> PeekedMessage {
    let topic = try await topics.existingTopic(name)
    let missing = BrokerError(
      .messageNotFound, "Message not found: the backlog of \(subscription) has no entry \(number)")
    if let cluster = Topic.cluster(ofCursor: subscription) {
      guard var position = try await topic.replicationBacklogPosition(number, to: cluster) else { throw missing }
      let cursor: TopicCursor? = await topic.perform {
        $0.log.visibility == nil ? nil : $0.log.cursors[Topic.replicatorCursorName(cluster)]
      }
      if let cursor {
        let found = try await VisibleMessages(of: topic.log).first(number, unacknowledgedBy: cursor)
        guard found.count == number, let visible = found.position else { throw missing }
        position = visible
      }
      return try await message(at: position, of: name)
    }
    do {
      guard number > 0, let entry = try await topic.subscriptions.existing(subscription).peek(number) else {
        throw missing
      }
      return try Self.peeked(entry)
    } catch let error as SubscriptionError {
      throw BrokerError(error)
    }
  }

  /// As ``peekMessage(_:of:on:)``, including aborted messages and those that a transaction holds back.
  package func peekUncommitted(_ number: Int, of subscription: String, on name: TopicName) async throws -> PeekedMessage
  {
    let topic: Topic = try await topics.existingTopic(name)
    let cursor: TopicCursor? = await topic.perform { topic in
      guard topic.transactions.isUsed else { return nil }
      return Topic.isReplicatorCursor(subscription)
        ? topic.log.cursors[subscription] : topic.subscriptions[subscription]?.cursor
    }
    guard let cursor else { return try await peekMessage(number, of: subscription, on: name) }
    guard let found: UncommittedEntry = try await topic.log.uncommittedEntry(number, unacknowledgedBy: cursor) else {
      throw BrokerError(.messageNotFound, "Message not found: the backlog of \(subscription) has no entry \(number)")
    }
    var message: PeekedMessage = try Self.peeked(found.entry)
    (message.isAborted, message.isHeldBack) = (found.isAborted, found.isHeldBack)
    return message
  }

  /// The entry at a position. Throws `messageNotFound`.
  public func message(at position: Position, of name: TopicName) async throws -> PeekedMessage {
    let topic = try await topics.existingTopic(name)
    let position = try await idResolver.requireLocal(position, in: topic)
    guard let entry = try await topic.visibleEntry(at: position) else {
      let reason: String = await topic.perform { topic in
        guard topic.log.contains(position) else { return "\(name) has no entry at \(position)" }
        return position > topic.log.lastVisible
          ? "an open transaction holds back entry \(position) of \(name)"
          : "entry \(position) of \(name) is an aborted message or a transaction marker"
      }
      throw BrokerError(.messageNotFound, "Message not found: \(reason)")
    }
    return try Self.peeked(entry)
  }

  /// The `number`th entry, from 1, counted from the oldest or from the newest that is stored. Throws `messageNotFound`.
  public func examineMessage(_ number: Int, fromLatest: Bool, of name: TopicName) async throws -> PeekedMessage {
    let topic = try await topics.existingTopic(name)
    guard let position = try await Self.position(max(1, number), fromLatest: fromLatest, in: topic) else {
      throw BrokerError(.messageNotFound, "Could not examine messages: \(name) is empty")
    }
    return try await message(at: position, of: name)
  }

  /// The furthest message if there are fewer than `number`.
  private static func position(_ number: Int, fromLatest: Bool, in topic: Topic) async throws -> Position? {
    if await topic.perform({ $0.log.hidesEntries }) {
      let messages: VisibleMessages = VisibleMessages(of: topic.log)
      return try await (fromLatest ? messages.last(number) : messages.first(number)).position
    }
    return try await topic.onLoop { topic -> Position? in
      let total = Int(clamping: topic.log.totalEntries)
      guard total > 0, let first = topic.log.firstPosition else { return nil }
      let steps = fromLatest ? max(0, total - number) : min(number, total) - 1
      var position = first
      for _ in 0..<steps { position = topic.log.position(after: position) }
      return position
    }
  }

  /// The first entry stored at or after a time; nil if there is none.
  public func position(storedSinceMs ms: Int64, in name: TopicName) async throws -> Position? {
    try await topics.existingTopic(name).position(storedSinceMs: ms)
  }

  /// The entry that holds the message of an index, as brokers count the messages of a topic; nil if there is none.
  public func position(ofIndex index: Int64, in name: TopicName) async throws -> Position? {
    let topic = try await topics.existingTopic(name)
    // An entry's own index is that of its last message.
    return try await topic.log.findPosition { entry in
      guard let last = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata?.index else { return true }
      return last < index
    }
  }

  /// The position of a message ID that a client has seen. Throws if another region issued the ID.
  package func position(ofID id: Position, in browser: LogBrowser) async throws -> Position {
    try await idResolver.requireLocal(id, in: browser.topic)
  }

  private static func peeked(_ entry: LogEntry) throws -> PeekedMessage {
    do {
      let header = try EntryHeader.parse(entry.payload)
      return PeekedMessage(
        position: entry.position, broker: header.brokerEntryMetadata,
        metadata: try MessageMetadataView(header.metadata), payload: header.payload)
    } catch {
      throw BrokerError(.persistence, "Failed to parse the entry at \(entry.position): \(error)")
    }
  }

  /// The id of the last message; entry -1 if there is none.
  public func lastMessageID(of name: TopicName) async throws -> MessageIDData {
    try await topics.existingTopic(name).lastMessageID()
  }

  /// Bytes from a position (inclusive) to the end.
  public func backlogSize(of name: TopicName, from position: Position) async throws -> Int64 {
    let topic = try await topics.existingTopic(name)
    let position = try await idResolver.requireResolved(position, in: topic).position
    return try await topic.onLoop { $0.log.messageSize(from: position) }
  }

  /// Nil unless the topic is persistent and loaded.
  package func browser(of name: TopicName) -> LogBrowser? {
    if case .persistent(let topic)? = directory.observed(name) { LogBrowser(topic: topic) } else { nil }
  }
}
