import Bytes
import Compression
import TestSupport
import Testing

@testable import PulsarWire

@Suite(.oneCore) struct CompressedFrameTests {
  private func head(_ payloadSize: Int) -> ByteBuffer {
    var frame = ByteBuffer()
    PulsarFrameEncoder.encode(SendCommand(producerID: 1, sequenceID: 2), payloadLength: payloadSize, into: &frame)
    return frame
  }

  @discardableResult private func expand(_ reads: [ByteBuffer], limit: Int = 5 << 20) throws -> ByteBuffer {
    var (decoder, output) = (PulsarFrameDecoder(maxMessageSize: limit), ByteBuffer())
    let expander = FrameExpander(maxMessageSize: limit)
    for read in reads {
      decoder.feed(read)
      while let frames = try decoder.nextFrames() {
        guard let frame = try CompressedFrame(frames) else {
          try expander.requireFrameBoundary()
          output.writeImmutableBuffer(frames.bytes)
          continue
        }
        try expander.feed(frame)
        while let expanded = try expander.nextFrames() {
          _ = try expanded.last()
          output.writeImmutableBuffer(expanded.bytes)
        }
      }
    }
    return output
  }

  @Test(arguments: 0..<10) func anyMixOfFramesArrivesInOrder(seed: UInt64) throws {
    var random = RandomValues(seed: seed)
    let limit = [100, 20_000, 1_200_000][Int(seed % 3)]
    var (compressor, plain, wire) = (FrameCompressor(maxMessageSize: limit), ByteBuffer(), ByteBuffer())
    var noise = ByteBuffer()
    while noise.readableBytes < limit + 9000 { noise.writeInteger(random.next()) }
    for _ in 0..<20 {
      let size = Int.random(in: 0...limit + 9000, using: &random)
      let payload = Bool.random(using: &random) ? noise.subslice(0..<size) : ByteBuffer(repeating: 7, count: size)
      for part in [head(size), payload] { plain.writeImmutableBuffer(part) }
      let choice = Int.random(in: 0..<8, using: &random)
      if choice == 0 { wire.writeImmutableBuffer(compressor.end()) }
      let parts =
        choice > 5 ? [head(size), payload] : [try compressor.compress(head(size), payload, level: choice == 1 ? 5 : 1)]
      for part in parts { wire.writeImmutableBuffer(part) }
    }
    var reads: [ByteBuffer] = []
    while let read = wire.readSlice(length: .random(in: 1...limit, using: &random)) { reads.append(read) }
    #expect(try expand(reads + [wire], limit: limit) == plain)
  }

  @Test(arguments: [0, 1, -1, 1 << 20]) func theExpandedSizeMustBeExactAndBounded(error: Int) throws {
    var compressor = FrameCompressor(maxMessageSize: 1 << 20)
    var frame = try compressor.compress(head(9000), ByteBuffer(repeating: 0, count: 9000), level: 19)
    frame.setInteger(UInt32(head(9000).readableBytes + 9000 + error), at: 10)
    #expect(((try? expand([frame])) != nil) == (error == 0))
  }

  @Test(arguments: [19, 20, 27]) func theWindowIsBounded(windowLog: Int32) throws {
    var (data, frame) = (ByteBuffer(), ByteBuffer())
    try ZstdStreamCompressor(level: 1, windowLog: windowLog).compress(head(0), flush: true, into: &data)
    CompressedFrame.encode(.begin, expandedSize: head(0).readableBytes, data: data, into: &frame)
    #expect(((try? expand([frame])) != nil) == (windowLog == 19))
  }

  @Test func framesOutOfPlaceAreRejected() throws {
    var compressor = FrameCompressor(maxMessageSize: 4096)
    let (first, second) = (try compressor.compress(head(0), level: 1), try compressor.compress(head(0), level: 1))
    let end = compressor.end()
    let (nested, partial) = (try compressor.compress(first, level: 1), try compressor.compress(head(5), level: 2))
    try expand([first, head(0), second, end, first])
    for reads in [[second], [first, end, second], [nested], [partial, head(0)], [partial, end], [partial, first]] {
      #expect(throws: PulsarWireError.self) { try expand(reads) }
    }
  }
}
