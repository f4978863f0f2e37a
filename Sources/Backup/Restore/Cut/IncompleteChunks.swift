import Bytes
import LogModel
import PulsarWire

/// Follows a log to find the chunked messages that lack a chunk.
struct IncompleteChunks: Sendable {
  /// A UUID repeats when a named producer restarts.
  private struct Key: Hashable {
    let uuid: Name
    let publishTimeMs: Int64

    init(_ metadata: MessageMetadataView) {
      (uuid, publishTimeMs) = (Name(metadata.uuid ?? ""), metadata.publishTimeMs)
    }
  }

  private var open: [Key: (first: Position, chunks: Int32)] = [:]

  var isEmpty: Bool { open.isEmpty }

  mutating func add(_ metadata: MessageMetadataView, at position: Position) {
    guard metadata.isChunk else { return }
    let key = Key(metadata)
    var message: (first: Position, chunks: Int32) = open[key] ?? (position, 0)
    // A producer that reconnects sends chunks again.
    if metadata.chunkID ?? 0 == message.chunks { message.chunks += 1 }
    open[key] = message.chunks >= metadata.numChunksFromMessage ?? 0 ? nil : message
  }

  func contains(_ metadata: MessageMetadataView, at position: Position) -> Bool {
    metadata.isChunk && open[Key(metadata)]?.first ?? .latest <= position
  }
}
