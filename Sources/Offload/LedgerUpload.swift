import Bytes
import Ledgers
import ObjectStore

/// Copies a ledger to its object, and verifies the copy by reading it back.
///
/// It never deletes the object: a former owner may still run it after the new owner has released the bookies' copy.
///
/// A resumed upload reads the ledger from its first entry, because the index needs every checksum, but skips the parts
/// that the store has. An object that already exists is verified, and replaced if it is damaged.
struct LedgerUpload: Sendable {
  private static let blocksPerRead: Int = 4

  let object: LedgerObject
  let engine: OffloadEngine
  let source: @Sendable (Int64) async throws -> LedgerEntries

  func run() async throws {
    if try await isStored() { return }
    let size: Int64 = makeEncoder().maximumSize
    var writer: PartWriter = try await PartWriter(resuming: object, maximumSize: size)
    let index: ObjectIndex = try await encode { try await writer.write($0) }
    try await writer.finish()
    try await verify(index)
  }

  /// Whether an earlier attempt left an intact object.
  private func isStored() async throws -> Bool {
    do {
      _ = try await object.readIndex()
      try await verify(try await encode { _ in })
      return true
    } catch let error as OffloadError where error.kind != .invalid {
      return false
    }
  }

  private func makeEncoder() -> ObjectEncoder {
    ObjectEncoder(ledger: object.ledger, blockBytes: engine.configuration.blockBytes)
  }

  private func encode(into write: (ByteBuffer) async throws -> Void) async throws -> ObjectIndex {
    var encoder: ObjectEncoder = makeEncoder()
    do {
      while encoder.needsEntries {
        let bytes: ByteBuffer = try encoder.encode(try await source(encoder.nextEntry))
        try await engine.throttle.admit(bytes.readableBytes)
        try await write(bytes)
      }
      try await write(try encoder.finish())
    } catch let cause as FormatError {
      throw object.error(cause)
    }
    return encoder.index
  }

  /// Compares every stored byte with the checksums of what the bookies returned.
  private func verify(_ index: ObjectIndex) async throws {
    try await object.naming {
      guard try await object.readIndex() == index else {
        throw FormatError(.damaged, "its checksums differ from those of the ledger on the bookies")
      }
      for start in stride(from: 0, to: index.blocks.count, by: Self.blocksPerRead) {
        let blocks: ArraySlice<Block> = index.blocks[start...].prefix(Self.blocksPerRead)
        try await engine.throttle.admit(blocks.reduce(0) { $0 + $1.bytes.count })
        for (block, content) in zip(blocks, try await object.read(blocks)) { try block.check(content) }
      }
    }
  }
}
