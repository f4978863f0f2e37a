/// A consumer that was sent messages and has acknowledged none, where its message IDs may have fallen. Or a
/// subscription whose reads keep failing, or that may have dropped a chunked message.
package struct StalledConsumer: Codable, Hashable, Sendable {
  /// The most that a region reports.
  private static let maximumCount: Int = 20

  package var topic: String
  package var subscription: String
  package var consumer: String
  package var address: String
  /// Since it was sent its first message.
  package var seconds: Int64
  /// Why reads have been failing for `seconds`.
  package var readFailure: String?
  /// The publish time of the oldest chunked message that it may have dropped.
  package var droppedChunksAtMs: Int64?

  package init(topic: String, subscription: String, consumer: String, address: String, seconds: Int64) {
    (self.topic, self.subscription, self.consumer) = (topic, subscription, consumer)
    (self.address, self.seconds) = (address, seconds)
  }

  /// Those that have been stalled longest; nil if there are none.
  package static func longest(of all: [StalledConsumer]) -> [StalledConsumer]? {
    all.isEmpty ? nil : Array(all.sorted { ($1.seconds, $0.topic) < ($0.seconds, $1.topic) }.prefix(maximumCount))
  }
}
