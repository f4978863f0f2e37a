import Topics
import Bytes
import EventLoops
import FoundationEssentials
import PulsarWire

/// What topics say about this connection's producers.
extension ClientSession {
  /// What topics answer, in order: one buffer, one write.
  func receive(_ replies: [PublishReply]) {
    eventLoop.assertInEventLoop()
    guard !isClosed, mayServe() else { return }
    var buffer = ByteBuffer(capacity: replies.reduce(128) { $0 + 40 * max(0, $1.settled) })
    let audit: LeaseAudit? = broker.leases.isInUse ? LeaseAudit(self) : nil
    for reply in replies {
      if let audit {
        if leaseHold.keeps(reply) { continue }
        guard audit.allows(reply) else { return }
      }
      encode(reply, into: &buffer)
    }
    if buffer.readableBytes > 0 { write(buffer) }
    if pending.isHalfFree(
      count: broker.initialConfiguration.maxPendingPublishRequestsPerConnection,
      bytes: broker.initialConfiguration.maxPendingPublishBytesPerConnection)
    {
      openGate(.publishes)
    }
  }

  @_optimize(speed)
  private func encode(_ reply: PublishReply, into buffer: inout ByteBuffer) {
    switch reply.outcome {
    case .hold(let topic): return hold(for: topic)
    case .release(let topic): return release(by: topic)
    default: break
    }
    guard let state = producers[reply.producerID], state.life == reply.life else {
      // About an earlier producer of this id: only a request that waits for its answer still concerns anybody.
      if case .closedByClient(let requestID) = reply.outcome { encode(.success(requestID), into: &buffer) }
      return
    }
    var ids = ClientMessageIDs()
    if !failoverViews.isEmpty, case .open(_, let topic, let producer, _) = state, !producer.kind.isReplicator {
      ids = failoverViews[topic.name.namespace]?.ids ?? ids
    }
    switch reply.outcome {
    case .receipts(let receipts):
      resendOrders[reply.producerID]?.confirm(receipts.count)
      var command = SendReceiptCommand(
        producerID: reply.producerID, sequenceID: 0, messageID: MessageIDData(ledgerID: 0, entryID: 0))
      for receipt in receipts {
        command.sequenceID = receipt.sequenceID
        command.highestSequenceID = receipt.highestSequenceID
        command.messageID?.ledgerID = ids.shown(ledgerID: receipt.position.ledgerID)
        command.messageID?.entryID = receipt.position.entryID
        PulsarFrameEncoder.encode(command, into: &buffer)
      }
    case .receipt(let sequenceID, let highest, let position):
      resendOrders[reply.producerID]?.confirm(1)
      PulsarFrameEncoder.encode(
        SendReceiptCommand(
          producerID: reply.producerID, sequenceID: sequenceID,
          messageID: MessageIDData(ledgerID: ids.shown(ledgerID: position.ledgerID), entryID: position.entryID),
          highestSequenceID: highest),
        into: &buffer)
    case .watermark(let sequenceID, let stamp):
      var command = SendReceiptCommand(producerID: reply.producerID, sequenceID: sequenceID, watermark: stamp)
      // A stream that is still being opened ignores receipts. Its answer has the watermark.
      if case .open(_, let topic, _, _) = state {
        (command.promised, command.vouch) = (promisedTerm(in: topic), vouch(in: topic).rawValue)
      }
      PulsarFrameEncoder.encode(command, into: &buffer)
    case .failed(let sequenceID, let error, let message):
      encode(.sendError(reply.producerID, sequenceID: sequenceID, error, message), into: &buffer)
    case .closedForRejection:
      producers[reply.producerID] = nil
      if case .open(_, _, let producer, _) = state, producer.spec.epoch > 0 {
        return closeAfterPause(reply.producerID)
      }
      encode(.closeProducer(reply.producerID), into: &buffer)
    case .silent, .hold, .release: break
    case .closedByBroker:
      producers[reply.producerID] = nil
      if case .opening(_, let requestID, let isCancelled) = state {
        // The client knows of no producer yet: it waits for the answer to its request.
        guard !isCancelled else { break }
        let message = "The producer was closed while it was being created: look up the topic again"
        encode(.error(requestID, .serviceNotReady, message), into: &buffer)
      } else if case .open(_, let topic, let producer, _) = state {
        if !producer.kind.isReplicator, closeForFailover(.producer, reply.producerID, in: topic.name.namespace) {
          break
        }
        encode(.closeProducer(reply.producerID, goingTo: nextAddress(of: topic.name)), into: &buffer)
      }
    case .closedByClient(let requestID):
      producers[reply.producerID] = nil
      encode(.success(requestID), into: &buffer)
    case .ready(let requestID, let topicEpoch):
      guard case .open(_, _, let producer, _) = state else {
        // Its client has not heard yet that it waits: it never will.
        earlyReady[reply.life] = topicEpoch
        break
      }
      var success = ProtoCommandProducerSuccess()
      success.requestID = requestID
      success.producerName = producer.name
      // Clients ignore the contents of the answer that made them wait.
      success.lastSequenceID = producer.reportedSequenceID
      if let version = producer.grantedSchemaVersion { success.schemaVersion = Data(version) }
      success.topicEpoch = UInt64(bitPattern: topicEpoch)
      success.producerReady = true
      encode(ProtoBaseCommand(success), into: &buffer)
    case .refused(let requestID, let error, let message):
      producers[reply.producerID] = nil
      encode(.error(requestID, error, message), into: &buffer)
    }
  }

  /// A number for a producer that is about to be created, never used twice.
  func nextProducerLife() -> UInt64 {
    lastProducerLife += 1
    return lastProducerLife
  }
}
