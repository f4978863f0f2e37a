import Bytes
import Telemetry
import TopicLog

/// Records the chunked messages that a consumer's library has dropped, for the health report.
extension Subscription {
  /// The publish time of the oldest such message since the last reset.
  package var droppedChunksAtMs: Int64? { cursor.properties[.droppedChunksAtMs] }

  @inline(never)
  func watch(chunk entry: LogEntry, _ facts: EntryFacts) {
    guard facts.isFirstChunk != facts.isLastChunk, let message = EntryFacts.chunkedMessage(entry.payload) else {
      return
    }
    guard facts.isLastChunk else { return chunkWatch.deliverFirst(entry.position, of: message, nowMs: wallClockMs()) }
    guard chunkWatch.deliverLast(entry.position, of: message, publishTimeMs: facts.publishTimeMs),
      facts.publishTimeMs < (droppedChunksAtMs ?? Int64.max)
    else { return }
    cursor.properties[.droppedChunksAtMs] = facts.publishTimeMs
    logger.warning(
      "a subscription acknowledged the first chunk of a message before it received the last one",
      metadata: ["topic": "\(topic)", "subscription": "\(name)", "lastChunk": "\(entry.position)"])
  }

  /// The cursor was reset.
  func forgetDroppedChunks() {
    chunkWatch.moved(nowMs: wallClockMs())
    if droppedChunksAtMs != nil { cursor.properties[.droppedChunksAtMs] = nil }
  }
}
