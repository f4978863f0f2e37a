import Bytes
import JSONCoding
import LogModel

/// Collects the content of one pack. Adding only copies; ``SeriesStore/write(_:base:)`` compresses and encrypts.
struct PackBuilder: Sendable {
  static let targetSize: Int = 8 << 20
  /// About what a record of the index occupies while it is encoded.
  private static let recordSize: Int = 1024

  private(set) var index: PackIndex = .init()
  /// An estimate of the memory that it uses.
  private(set) var size: Int = 0
  private var blocks: [ByteBuffer] = []

  var isEmpty: Bool { size == 0 }
  var isFull: Bool { size >= Self.targetSize }

  /// Adds a run. A reader holds a run in memory as a whole, so it should not be much larger than 1 MiB.
  mutating func add(
    _ entries: LogEntries, of topic: SavedTopicID, after: Position, through: Position, isView: Bool = false
  ) {
    var run = SavedRun(topic: topic, after: after, through: through, isView: isView)
    (run.entries, run.bytes) = (UInt32(entries.count), UInt32(entries.byteCount))
    let block: ByteBuffer = EntryBlock.encode(entries)
    index.runs.append(run)
    blocks.append(block)
    size += Self.recordSize + block.readableBytes
  }

  mutating func add(_ state: SavedTopicState) {
    index.states.append(state)
    size += Self.recordSize + Self.size(of: state.schemas ?? [])
    for subscription in state.subscriptions {
      size += Self.recordSize * (1 + subscription.acknowledged.count + subscription.batches.count)
    }
  }

  mutating func add(_ metadata: SavedMetadata) {
    index.metadata.append(metadata)
    size += Self.recordSize + Self.size(of: metadata.schemas)
  }

  mutating func endMetadataScan(ofMs timeMs: Int64) { index.metadataScanMs = timeMs }

  func sealed(with cipher: ObjectCipher) throws -> (object: ByteBuffer, index: BlockLocation) {
    var object = ByteBuffer(capacity: ObjectCipher.headerSize + size)
    object.writeBytes(cipher.header)
    var located: PackIndex = index
    for (number, block) in blocks.enumerated() {
      // Decoding also keeps a run that readers would reject out of the backup.
      located.runs[number].summarize(try EntryBlock.decode(block, of: index.runs[number]))
      located.runs[number].block = try cipher.seal(block, into: &object)
    }
    let location: BlockLocation = try cipher.seal(ByteBuffer(bytes: JSON.encode(located)), into: &object)
    return (object, location)
  }

  private static func size(of schemas: [SavedSchema]) -> Int {
    schemas.reduce(0) { $0 + recordSize + $1.data.bytes.count }
  }
}
