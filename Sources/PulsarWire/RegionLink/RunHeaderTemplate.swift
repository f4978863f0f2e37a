import Bytes

/// Writes the broker entry metadata of the entries that follow the first one of a run. What they share is encoded once.
package struct RunHeaderTemplate {
  private var shared: ByteBuffer = ByteBuffer()
  /// The end of the shared fields of the metadata. Those of the origin stamp follow.
  private let split: Int

  /// - Parameter first: the metadata of an earlier entry of the run, whose stamp is `origin`.
  package init(after first: BrokerEntryMetadataView, origin: OriginStamp) {
    var outer: BrokerEntryMetadataView = BrokerEntryMetadataView(
      brokerTimestampMs: first.brokerTimestampMs, localMessages: first.localMessages, localBytes: first.localBytes)
    outer.overtakenBy = first.overtakenBy
    split = outer.encodedSize
    shared.writeWithUnsafeMutableBytes(minimumWritableBytes: split + origin.region.utf8.count + 80) { room in
      var writer: ProtobufWriter = ProtobufWriter(room)
      outer.write(to: &writer)
      writer.field(10, origin.region)
      writer.field(16, origin.incarnation)
      writer.field(24, origin.ledgerID)
      writer.field(40, origin.ledgerID)
      writer.field(64, true)
      if origin.grantEpoch != 0 { writer.field(80, origin.grantEpoch) }
      if origin.publishEpoch != 0 { writer.field(88, UInt64(origin.publishEpoch)) }
      if origin.isRestored { writer.field(104, true) }
      return writer.count
    }
  }

  package func encode(
    index: Int64, entryID: Int64, previousEntryID: Int64, storedAtMs: Int64, into buffer: inout ByteBuffer
  ) {
    let stampSize: Int =
      shared.readableBytes - split + ProtobufSize.field(32, entryID) + ProtobufSize.field(48, previousEntryID)
      + ProtobufSize.field(56, storedAtMs)
    let size: Int = split + ProtobufSize.field(16, index) + ProtobufSize.delimited(8018, stampSize)
    shared.withUnsafeReadableBytes { shared in
      buffer.writeProtobuf(size: 6 + size) { writer in
        writer.uint16(PulsarProtocol.brokerEntryMetadataMagic)
        writer.uint32(UInt32(size))
        writer.copy(UnsafeRawBufferPointer(rebasing: shared[..<split]))
        writer.field(16, index)
        writer.field(8018, UInt64(stampSize))
        writer.copy(UnsafeRawBufferPointer(rebasing: shared[split...]))
        writer.field(32, entryID)
        writer.field(48, previousEntryID)
        writer.field(56, storedAtMs)
      }
    }
  }
}
