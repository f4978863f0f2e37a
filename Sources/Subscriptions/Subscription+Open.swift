import Catalog
import Bytes
import EventLoops
import Telemetry
import TopicLog

extension Subscription {
  /// Opens the durable subscription `name`, or creates it at `initial`.
  /// - Parameters:
  ///   - properties: kept with the subscription when it is created; one that exists keeps its own.
  ///   - isReplicated: whether its state is to be replicated; nil leaves it as it is (false for a new one).
  ///   - unconfirmedEpoch: set if a new one is to wait for a quorum.
  package static func open(
    topic: TopicName, name: String, log: TopicLog, initial: InitialPosition,
    configuration: SubscriptionConfiguration = SubscriptionConfiguration(), properties: NameMap<String> = [:],
    isReplicated: Bool? = nil, replication: CursorReplication? = nil, unconfirmedEpoch: Int? = nil,
    wallClockMs: @escaping @Sendable () -> Int64
  ) async throws -> Subscription {
    let cursor = try await openCursor(
      name, log: log, initial: initial, properties: properties, isReplicated: isReplicated, replication: replication,
      unconfirmedEpoch: unconfirmedEpoch)
    do {
      return try await log.eventLoop.submit { () -> Subscription in
        if let isReplicated { cursor.properties[.replicated] = isReplicated ? 1 : nil }
        let subscription: Subscription = Subscription(
          topic: topic, name: name, log: log, cursor: cursor,
          configuration: configuration,
          isReplicated: cursor.properties[.replicated] == 1, wallClockMs: wallClockMs)
        subscription.chunkWatch.moved(nowMs: wallClockMs())
        return subscription
      }.get()
    } catch {
      throw translated(error)
    }
  }

  /// Opens the cursor of a durable subscription, or creates it with what is to be kept with it.
  package static func openCursor(
    _ name: String, log: TopicLog, initial: InitialPosition, properties: NameMap<String> = [:],
    isReplicated: Bool? = nil, replication: CursorReplication? = nil, unconfirmedEpoch: Int? = nil
  ) async throws -> TopicCursor {
    do {
      var saved: [String: Int64] = await log.eventLoop.perform {
        var saved: [String: Int64] = CompactedStart.properties(for: initial, in: log)
        saved[.resetToken] = newResetToken(in: log)
        return saved
      }
      if isReplicated == true { saved[.replicated] = 1 }
      saved[.unconfirmedEpoch] = unconfirmedEpoch.map { Int64($0) }
      let cursor = try await log.openCursor(name, initial: initial, properties: saved, replication: replication)
      guard !properties.isEmpty else { return cursor }
      let place = try await log.eventLoop.submit { (cursor.markDelete, cursor.attachment) }.get()
      // One that existed keeps the properties it was made with.
      if place.1 == nil {
        try await cursor.setMarkDelete(place.0, attachment: SubscriptionProperties.encode(properties))
      }
      return cursor
    } catch {
      throw translated(error)
    }
  }

  /// Makes a subscription that ends with its consumers: a reader. On the loop.
  package static func makeNonDurable(
    topic: TopicName, name: String, log: TopicLog, start: InitialPosition, startAckSet: [Int64]? = nil,
    configuration: SubscriptionConfiguration = SubscriptionConfiguration(),
    properties: NameMap<String> = [:], wallClockMs: @escaping @Sendable () -> Int64
  ) -> Subscription {
    let cursor = log.makeNonDurableCursor(name: name, start: start)
    CompactedStart.set(CompactedStart.position(for: start, in: log), of: cursor)
    if case .at(let position) = start, let startAckSet, !startAckSet.isEmpty {
      _ = cursor.acknowledge(position, batchAckSet: startAckSet, batchSize: nil)
    }
    let subscription: Subscription = Subscription(
      topic: topic, name: name, log: log, cursor: cursor,
      configuration: configuration, properties: properties, wallClockMs: wallClockMs)
    subscription.chunkWatch.moved(nowMs: wallClockMs())
    return subscription
  }

  /// Replaces the subscription's properties; durable when it returns.
  package func setProperties(_ properties: NameMap<String>) async throws {
    do {
      // Not the current position, which would undo a concurrent reset.
      try await cursor.setMarkDelete(.earliest, attachment: SubscriptionProperties.encode(properties))
    } catch {
      throw Self.translated(error)
    }
    // Of concurrent updates, the stored one applies.
    await eventLoop.perform { self.properties = SubscriptionProperties.decode(self.cursor.attachment ?? []) }
  }
}

/// Subscription properties in a cursor's attachment: `[version 1][count u32]`, then for each key and value
/// `[length u32][UTF-8]`.
package enum SubscriptionProperties {
  private static let version: UInt8 = 1

  package static func encode(_ properties: NameMap<String>) -> [UInt8] {
    var buffer = ByteBuffer()
    buffer.writeInteger(version)
    buffer.writeInteger(UInt32(properties.count))
    for (key, value) in properties.sorted(by: { $0.key < $1.key }) {
      for text in [key, value] {
        buffer.writeInteger(UInt32(text.utf8.count))
        buffer.writeString(text)
      }
    }
    return Array(buffer.readableBytesView)
  }

  /// Empty if the bytes are of another kind.
  package static func decode(_ bytes: [UInt8]) -> NameMap<String> {
    var buffer = ByteBuffer(bytes: bytes)
    guard buffer.readInteger(as: UInt8.self) == version, let count = buffer.readInteger(as: UInt32.self) else {
      return [:]
    }
    var properties: NameMap<String> = [:]
    for _ in 0..<count {
      guard let keyLength = buffer.readInteger(as: UInt32.self), let key = buffer.readString(length: Int(keyLength)),
        let valueLength = buffer.readInteger(as: UInt32.self),
        let value = buffer.readString(length: Int(valueLength))
      else { return properties }
      properties[key] = value
    }
    return properties
  }
}
