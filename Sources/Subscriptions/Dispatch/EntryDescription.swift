import TopicLog

/// Identifies a consumer within one subscription; never used twice.
package typealias ConsumerKey = Int

/// What a dispatcher must know of an entry to decide where it goes.
struct EntryDescription: Sendable, Equatable {
  var position: Position
  /// The messages that remain to be acknowledged in it, at least 1: its price in permits.
  var messages: Int
  /// The hash of its key; only Key_Shared looks at it.
  var keyHash: UInt16
  /// When it may be delivered, in milliseconds since 1970; 0 for at once.
  var deliverAtMs: Int64
  /// The message whose chunk it is; nil for a whole one.
  var chunkOf: ChunkLanes.ID?
  var isFirstChunk = false
  var isLastChunk = false

  init(
    position: Position, messages: Int = 1, keyHash: UInt16 = 0, deliverAtMs: Int64 = 0, chunkOf: ChunkLanes.ID? = nil
  ) {
    self.position = position
    self.messages = messages
    self.keyHash = keyHash
    self.deliverAtMs = deliverAtMs
    self.chunkOf = chunkOf
  }

  /// Describes a stored entry.
  @inline(__always)
  init(_ index: Int, of entries: LogEntries, _ facts: EntryFacts, messages: Int) {
    self.init(
      position: entries.label(at: index).position, messages: messages, keyHash: facts.keyHash,
      deliverAtMs: facts.deliverAtMs,
      chunkOf: facts.isChunk ? EntryFacts.chunkedMessage(entries[index].payload) : nil)
    isFirstChunk = facts.isFirstChunk
    isLastChunk = facts.isLastChunk
  }
}

/// What becomes of an entry that was offered to a dispatcher.
enum DispatchDecision: Equatable, Sendable {
  /// It goes to this consumer; the dispatcher has taken its permits.
  case deliver(ConsumerKey, redeliveryCount: UInt32)
  /// Nobody can take it now: offer it again later, before any later entry.
  case hold
  /// The dispatcher remembers its position and will ask for it when it can go; offer the next one.
  case setAside
  /// Nobody waits for it any more.
  case drop
}
