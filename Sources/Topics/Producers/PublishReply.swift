import PulsarWire
import TopicLog

/// What a topic tells a session about its producers, in order.
package struct PublishReply: Sendable {
  /// What a stored message is answered with.
  package struct Receipt: Sendable {
    package var sequenceID: UInt64
    package var highestSequenceID: UInt64
    package var position: Position
  }

  package enum Outcome: Sendable {
    /// Messages are stored.
    case receipts([Receipt])
    /// The same for one that did not go to the log.
    case receipt(sequenceID: UInt64, highestSequenceID: UInt64, position: Position)
    /// Everything of an origin up to here is stored.
    case watermark(sequenceID: UInt64, OriginStamp)
    case failed(sequenceID: UInt64, ProtoServerError, String)
    /// The producer is closed, because its client cannot be told that one entry was rejected.
    case closedForRejection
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
