import TestSupport
@testable import Topics
import Bytes
import PulsarWire
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct ForwardQueueTests {
  private func message(_ text: String) throws -> ForwardedMessage {
    let metadata = MessageMetadata(producerName: "p", sequenceID: 0, publishTimeMs: 1)
    let payload = ByteBuffer(string: text)
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    return ForwardedMessage(
      body: entry, metadata: try MessageMetadataView(EntryHeader.parse(entry).metadata), messages: 2)
  }

  @Test func whatDoesNotFitIsDroppedAndTheRestStaysInOrder() throws {
    let (a, b) = (try message("a"), try message("b"))
    var queue = ForwardQueue(limit: 2 * a.body.readableBytes)
    for next in [a, b, a] { queue.append(next) }
    #expect(queue.dropped == 2)
    #expect(queue.removeFirst()?.body == a.body)
    #expect(queue.first?.body == b.body)
    queue.dropAll()
    #expect(queue.dropped == 4 && queue.bytes == 0 && queue.first == nil)
    // One alone may be larger than the limit.
    var small = ForwardQueue(limit: 1)
    small.append(a)
    #expect(small.first != nil && small.dropped == 0)
  }
}
