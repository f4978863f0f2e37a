/// What a producer, or a topic, was sent since it came.
struct PublishCounters: Hashable, Sendable {
  var messages: Int64 = 0
  var bytes: Int64 = 0
  var chunks: Int64 = 0

  mutating func add(messages: Int, bytes: Int, isChunk: Bool) {
    self.messages += Int64(messages)
    self.bytes += Int64(bytes)
    if isChunk { chunks += 1 }
  }
}

extension PublishCounters {
  init(_ sends: ArraySlice<PendingPublish>) {
    for index in sends.indices {
      add(messages: sends[index].messages, bytes: sends[index].bytes, isChunk: sends[index].isChunk)
    }
  }

  mutating func add(_ other: PublishCounters) {
    messages += other.messages
    bytes += other.bytes
    chunks += other.chunks
  }
}
