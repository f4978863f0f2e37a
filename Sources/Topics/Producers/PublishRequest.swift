import Bytes
import PulsarWire

/// One SEND by itself, for topics that store nothing.
package struct PublishRequest: Sendable {
  package let command: SendCommand
  /// The producer's bytes: checksum, metadata, payload.
  package let body: ByteBuffer
  /// What the message says of itself; there unless the request has a fault.
  package let metadata: MessageMetadataView?
  package let messages: Int
  let fault: PublishRun.Fault?

  init(_ send: PublishRun.Send, of run: PublishRun) {
    command = SendCommand(
      producerID: run.producerID, sequenceID: send.sequenceID, highestSequenceID: send.highestSequenceID,
      isChunk: send.isChunk, marker: send.isMarker, origin: run.origin(of: send))
    body = run.bytes.subslice(send.body)
    fault = run.fault(of: send)
    metadata = fault == nil ? run.metadata(of: send) : nil
    messages = send.messages
  }
}
