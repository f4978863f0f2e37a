import PulsarWire

/// What a message in flight needs when the log is done with it.
struct PendingPublish {
  var bytes: Int
  var messages: Int
  var isChunk: Bool
  var counters = TopicCounters()
  /// What its receipt says.
  var sequenceID: UInt64
  var highestSequenceID: UInt64
  var deduplication: (name: String, sequence: ProducerDeduplication.Sequence)?
  var origin: OriginStamp?

  init(_ request: PublishRequest) {
    bytes = request.body.readableBytes
    messages = request.messages
    isChunk = request.command.isChunk
    sequenceID = request.command.sequenceID
    highestSequenceID = request.command.highestSequenceID ?? 0
  }

  /// What a message gets that is stored already: a receipt without a position.
  var receiptOfDuplicate: PublishReply.Outcome {
    .receipt(sequenceID: sequenceID, highestSequenceID: highestSequenceID, position: .earliest)
  }
}
