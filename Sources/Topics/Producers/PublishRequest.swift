import Bytes
import PulsarWire
import TopicLog

/// One SEND on its way from a session to a topic.
package struct PublishRequest: Sendable {
  /// What the session found wrong with the entry before it looked further.
  enum Fault: Hashable, Sendable {
    case checksum(String)
    case malformed(String)
    case tooLarge(Int)
    case transaction
  }

  package var command: SendCommand
  /// The producer's bytes: checksum, metadata, payload.
  package var body: ByteBuffer
  /// What the message says of itself; there unless the request has a fault.
  package private(set) var metadata: MessageMetadataView?
  var fault: Fault?

  /// Checks what a session received as the payload of a SEND. The checksum is verified and the metadata read here, on the
  /// connection's loop, so that a busy topic does not have to.
  package init(_ command: SendCommand, payload: ByteBuffer, maxMessageSize: Int) {
    self.command = command
    body = payload
    guard command.txnMostBits == 0, command.txnLeastBits == 0 else {
      fault = .transaction
      return
    }
    // A ledger's entry has the same limit as a frame, and takes the broker's own header as well. What another region
    // sends on was accepted there by this rule, and has grown by a few fields since.
    let reserve = command.origin == nil ? 2048 : 512
    guard payload.readableBytes <= maxMessageSize + PulsarProtocol.frameOverhead - reserve else {
      fault = .tooLarge(payload.readableBytes)
      return
    }
    do {
      let header = try EntryHeader.parse(payload)
      try header.verifyChecksum()
      if header.producerBytesOffset > 0 { body = header.producerBytes }
      metadata = try MessageMetadataView(header.metadata)
    } catch PulsarWireError.checksumMismatch(let expected, let computed) {
      fault = .checksum("Checksum failed on the broker: the message says \(expected), its bytes say \(computed)")
    } catch {
      fault = .malformed("\(error)")
    }
  }

  /// Messages in the entry, by its own count: what the SEND around it says concerns nobody else.
  package var messages: Int { metadata?.messageCount(inBytes: body.readableBytes) ?? 1 }
}

/// What a topic tells a session about its producers, in order.
package struct PublishReply: Sendable {
  package enum Outcome: Sendable {
    /// Stored; the ids are what the receipt carries.
    case receipt(sequenceID: UInt64, highestSequenceID: UInt64, position: Position)
    /// Everything of an origin up to here is stored.
    case watermark(sequenceID: UInt64, OriginStamp)
    case failed(sequenceID: UInt64, ProtoServerError, String)
    /// Nothing is said: another reply answers it, or nobody waits.
    case silent
    /// The producer is gone because the broker wants so.
    case closedByBroker
    /// The producer is gone and everything it sent is answered: its client's request is done.
    case closedByClient(requestID: UInt64)
    /// A waiting producer has the topic now.
    case ready(requestID: UInt64, topicEpoch: Int64)
    /// A waiting producer will not get the topic.
    case refused(requestID: UInt64, ProtoServerError, String)
    /// Not about a producer: the connection is not to be read until the same topic lets it go on.
    case hold(ObjectIdentifier)
    case release(ObjectIdentifier)
  }

  /// The producer as the client calls it.
  package var producerID: UInt64
  /// Which producer of that id.
  package var life: UInt64
  package var outcome: Outcome
  /// SENDs that need no further answer: they no longer count against the connection.
  package var settled: Int = 0
  /// Their bytes.
  package var settledBytes: Int = 0
}
