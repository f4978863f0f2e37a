import Bytes
import LogModel
import PulsarWire

/// Follows a log to find the chunked messages that lack a chunk.
struct IncompleteChunks: Sendable {
  private struct Message {
    /// Of the first chunk. A client can give each chunk its own.
    let publishTimeMs: Int64
    var chunks: Int32 = 0
    var positions: Set<Position> = []
  }

  /// By UUID, which repeats when a named producer restarts.
  private var open: [Name: [Message]] = [:]

  var isEmpty: Bool { open.isEmpty }

  mutating func add(_ metadata: MessageMetadataView, at position: Position) {
    guard metadata.isChunk else { return }
    let (uuid, chunk): (Name, Int32) = (Name(metadata.uuid ?? ""), metadata.chunkID ?? 0)
    var messages: [Message] = open.removeValue(forKey: uuid) ?? []
    let index: Int? =
      messages.lastIndex { $0.publishTimeMs == metadata.publishTimeMs } ?? (chunk > 0 ? messages.indices.last : nil)
    var message: Message = index.map { messages.remove(at: $0) } ?? Message(publishTimeMs: metadata.publishTimeMs)
    message.positions.insert(position)
    // A producer that reconnects sends chunks again.
    if chunk == message.chunks { message.chunks += 1 }
    if message.chunks < metadata.numChunksFromMessage ?? 0 { messages.append(message) }
    if !messages.isEmpty { open[uuid] = messages }
  }

  func contains(_ metadata: MessageMetadataView, at position: Position) -> Bool {
    metadata.isChunk && open[Name(metadata.uuid ?? "")]?.contains { $0.positions.contains(position) } == true
  }
}
