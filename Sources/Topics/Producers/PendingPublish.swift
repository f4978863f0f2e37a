import PulsarWire

/// What a message in flight needs when the log is done with it.
struct PendingPublish {
  var bytes: Int
  var messages: Int
  var isChunk: Bool
  /// Which SEND of its run it is.
  var indexInRun: Int32 = 0
  var counters = TopicCounters()
  /// What its receipt says.
  var sequenceID: UInt64
  var highestSequenceID: UInt64

  init(_ send: PublishRun.Send) {
    bytes = send.body.count
    messages = send.messages
    isChunk = send.isChunk
    sequenceID = send.sequenceID
    highestSequenceID = send.highestSequenceID
  }

  /// What a message gets that is stored already: a receipt without a position.
  var receiptOfDuplicate: PublishReply.Outcome {
    .receipt(sequenceID: sequenceID, highestSequenceID: highestSequenceID, position: .earliest)
  }
}
