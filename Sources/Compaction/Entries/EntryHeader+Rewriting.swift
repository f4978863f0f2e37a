import Bytes
import Checksums
import PulsarWire

extension EntryHeader {
  /// An entry with the same broker metadata and other contents.
  func rewritten(metadata: ByteBuffer, body: ByteBuffer) -> ByteBuffer {
    var new: ByteBuffer = ByteBuffer(capacity: producerBytesOffset + 10 + metadata.readableBytes + body.readableBytes)
    new.writeImmutableBuffer(entry.subslice(0..<producerBytesOffset))
    new.writeInteger(PulsarProtocol.checksumMagic)
    new.writeInteger(UInt32(0))
    let covered: Int = new.writerIndex
    new.writeInteger(UInt32(metadata.readableBytes))
    new.writeImmutableBuffer(metadata)
    new.writeImmutableBuffer(body)
    new.setInteger(CRC32C.checksum(new.subslice(covered..<new.writerIndex)), at: covered - 4)
    return new
  }
}
