import Bytes

import Protobuf

/// The front of an entry, as a producer sends it or as it is stored: see ``EntryLayout``.
///
/// It holds the entry's buffer and offsets into it; nothing is copied, the message metadata is not decoded.
public struct EntryHeader: Hashable, Sendable {
  /// The whole entry.
  public let entry: ByteBuffer
  /// What the broker put in front, if anything.
  public let brokerEntryMetadata: BrokerEntryMetadataView?
  /// CRC32C of metadata size, metadata and payload, if the producer sent one.
  public var checksum: UInt32? { layout.checksum }
  /// Where the producer's bytes begin: behind the broker's metadata. Offsets count from the entry's reader index.
  public var producerBytesOffset: Int { layout.producerBytesOffset }
  /// Where the message metadata is.
  public var metadataRange: Range<Int> { layout.metadata }
  /// Where the payload is.
  public var payloadRange: Range<Int> { layout.metadata.upperBound..<entry.readableBytes }
  private let layout: EntryLayout

  /// The bytes of the `MessageMetadata`.
  public var metadata: ByteBuffer { entry.subslice(metadataRange) }
  /// The payload: a message, or a batch, perhaps compressed.
  public var payload: ByteBuffer { entry.subslice(payloadRange) }
  /// The entry as its producer sent it, without the broker's metadata.
  public var producerBytes: ByteBuffer { entry.subslice(producerBytesOffset..<payloadRange.upperBound) }

  /// Largest broker entry metadata accepted, in bytes.
  public static let maxBrokerEntryMetadataSize = 64 * 1024

  /// Finds the parts of an entry; every size is checked against the bytes that are there.
  public static func parse(_ entry: ByteBuffer) throws(PulsarWireError) -> EntryHeader {
    let layout = try entry.withUnsafeReadableBytes(EntryLayout.init)
    var broker: BrokerEntryMetadataView?
    if layout.producerBytesOffset > 0 {
      broker = try entry.subslice(6..<layout.producerBytesOffset).parse(BrokerEntryMetadataView.decode)
    }
    return EntryHeader(entry: entry, brokerEntryMetadata: broker, layout: layout)
  }

  /// Where the producer's bytes begin, for a dispatcher that needs nothing else of the entry.
  public static func producerBytesOffset(in entry: ByteBuffer) throws(PulsarWireError) -> Int {
    try entry.withUnsafeReadableBytes(EntryLayout.producerBytesOffset)
  }

  /// Throws `PulsarWireError.checksumMismatch` if the entry carries a checksum and it is not that of its bytes.
  public func verifyChecksum() throws(PulsarWireError) {
    try entry.withUnsafeReadableBytes(layout.verifyChecksum)
  }

}
