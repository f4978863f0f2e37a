import BookieWire
import Bytes
import Compression
import Protobuf
@testable import HTTP
@testable import Ledgers
@testable import Proxy
@testable import PulsarWire
@testable import TopicLog

/// What comes over sockets.
enum WireFuzzing {
  static func frames(_ bytes: [UInt8]) throws {
    _ = ProxyHeader(ByteBuffer(bytes: bytes))
    _ = try? FrameHead(of: ByteBuffer(bytes: bytes))
    var (decoder, tally) = (PulsarFrameDecoder(maxMessageSize: 4096), FrameTally())
    for piece in bytes.pieces { tally.read(piece) { _ in } }
    for piece in bytes.pieces {
      decoder.feed(piece)
      while let frame = try decoder.next() {
        if let payload = frame.payload as ByteBuffer?, payload.readableBytes > 0 { try entry(payload) }
      }
    }
  }

  /// A link connection with compressed frames among ordinary ones.
  static func compressed(_ bytes: [UInt8]) throws {
    var decoder = PulsarFrameDecoder(maxMessageSize: 4096)
    let expander = FrameExpander(maxMessageSize: 4096)
    for piece in bytes.pieces {
      decoder.feed(piece)
      while let frames = try decoder.nextFrames() {
        guard let frame = try CompressedFrame(frames) else {
          try expander.requireFrameBoundary()
          _ = try frames.last()
          continue
        }
        try expander.feed(frame)
        while let expanded = try expander.nextFrames() { _ = try expanded.last() }
      }
    }
  }

  private static func entry(_ bytes: ByteBuffer) throws {
    let header = try EntryHeader.parse(bytes)
    try? header.verifyChecksum()
    let view = try MessageMetadataView(header.metadata)
    _ = (view.producerName, view.replicateTo, view.partitionKey, view.orderingKey, view.schemaVersion, view.properties)
    if var parts = try? MetadataRewriter.rewrite(
      entry: bytes, replicatedFrom: "us", schemaVersion: nil, appendingProperty: ("k", "v"))
    {
      parts.header.writeImmutableBuffer(parts.payload)
      precondition((try? EntryHeader.parse(parts.header)) != nil, "a link would send what nobody can read")
    }
    let metadata = try MessageMetadata(decoding: header.metadata)
    let plain = try metadata.compression.codec?.decompress(
      header.payload, uncompressedSize: Int(metadata.uncompressedSize), limit: 1 << 16)
    var batch = BatchReader(payload: plain ?? header.payload, count: view.messageCount)
    while try batch.next() != nil {}
  }

  /// The first byte chooses the message.
  static func protobuf(_ bytes: [UInt8]) throws {
    func check<Value: Message>(_: Value.Type) throws {
      let written = try Value(serializedBytes: bytes.dropFirst()).serializedBytes()
      precondition(
        (try? Value(serializedBytes: written).serializedBytes().count) == written.count, "it is not read back")
    }
    let kinds: [any Message.Type] = [
      ProtoBaseCommand.self, ProtoMessageMetadata.self, ProtoLedgerMetadataFormat.self, TopicRecord.self,
      CursorRecord.self, CursorSnapshot.self,
    ]
    _ = try? PulsarCommand(decoding: ByteBuffer(bytes: bytes.dropFirst()))
    let kind = kinds[Int(bytes.first ?? 0) % kinds.count]
    try check(kind)
  }

  static func http(_ bytes: [UInt8]) throws {
    guard bytes.starts(with: "HTTP".utf8) else {
      let whole = try heads([ByteBuffer(bytes: bytes)])
      precondition((try? heads(bytes.pieces)) == whole, "the requests depend on how the bytes are cut")
      for head in whole { _ = PercentCoding.decode(head.target, plusIsSpace: true) }
      return
    }
    var parser = HTTPResponseParser()
    parser.expectAnswer(to: "GET")
    for piece in bytes.pieces {
      parser.receive(piece)
      while try parser.next() != nil {}
    }
    _ = try? parser.end()
  }

  private static func heads(_ pieces: [ByteBuffer]) throws -> [HTTPRequestHead] {
    var (parser, heads) = (HTTPRequestParser(), [HTTPRequestHead]())
    for piece in pieces {
      parser.receive(piece)
      while let part = try parser.next() { if case .head(let head) = part { heads.append(head) } }
    }
    return heads
  }

  static func bookie(_ bytes: [UInt8]) throws {
    var reader = BookieFrameReader(maximumFrameLength: 4096)
    for piece in bytes.pieces {
      reader.append(piece)
      while let frame = try reader.nextFrame() {
        _ = try? BookieResponse(decoding: frame)
        _ = try? BookieStartTLS.code(ofResponse: frame)
        for digest in [LedgerDigest.crc32, .crc32c, .dummy] {
          _ = try? LedgerEntryCodec(digest: digest).decode(frame, ledgerID: 1, entryID: nil)
        }
        if BookieStartTLS.isVersion3(frame) {
          _ = try BookieStartTLS.transactionID(ofRequest: frame)
        } else {
          _ = try BookieRequest(decoding: frame).failure(.badRequest)
        }
      }
    }
  }
}
