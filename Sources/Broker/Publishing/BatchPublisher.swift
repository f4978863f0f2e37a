import Bytes
import Catalog
import EventLoops
import PulsarWire
import Schemas
import TopicLog
import Topics

/// Publishes a batch through a short-lived producer, so that all rules for producers apply to it.
///
/// Its state is confined to the topic's loop.
final class BatchPublisher: @unchecked Sendable {
  /// Below the timeout of requests between brokers.
  private static let timeoutSeconds: Int64 = 20

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let limits: BrokerLimits
  private let sessions: ClientSessions
  private let topic: LoadedTopic
  private let batch: PublishBatch
  private let pending: PendingPublishes
  private var outcomes: [PublishBatch.Outcome] = []
  private var waiting: (producer: TopicProducer, done: EventLoopPromise<Void>, timer: Scheduled<Void>)?

  init(
    _ batch: PublishBatch, to topic: LoadedTopic, context: BrokerContext, resolver: PolicyResolver,
    limits: BrokerLimits, sessions: ClientSessions
  ) {
    (self.context, self.resolver, self.limits, self.sessions) = (context, resolver, limits, sessions)
    self.topic = topic
    self.batch = batch
    pending = PendingPublishes(buffer: limits.publishBuffer)
  }

  /// Throws only if nothing was stored.
  func publish() async throws -> PublishBatch.Receipt {
    let loop: any EventLoop = topic.eventLoop
    let port: SessionPort = SessionPort(
      eventLoop: loop, sessionLoop: loop,
      connection: sessions.nextSessionID(),
      queueBudget: limits.publishBuffer.queueBudget, probe: { true }, receive: { self.receive($0) })
    // A generated name lets requests run concurrently. The messages carry the caller's name.
    var spec: ProducerSpec = ProducerSpec(
      producerID: 0, requestID: 0, name: sessions.nextProducerName(), isNameChosen: false, epoch: 0,
      accessMode: .shared,
      isEncrypted: false, schema: try batch.schema(), metadata: [:], hasPositionReceipts: false, address: batch.address,
      clientVersion: "REST", supportsPartialProducer: true)
    spec.isDeduplicated = false
    let grant: ProducerGrant = try await topic.addProducer(spec, port: port)
    try await loop.flatSubmit { self.send(as: grant) }.get()
    return PublishBatch.Receipt(outcomes: outcomes, schemaVersion: grant.schemaVersion.flatMap(SchemaRecord.version))
  }

  private func send(as grant: ProducerGrant) -> EventLoopFuture<Void> {
    let done: EventLoopPromise<Void> = topic.eventLoop.makePromise()
    do {
      guard !grant.producer.isClosed else { throw BrokerError.notReady("Topic \(topic.name) is moving: try again") }
      let run: PublishRun = try encode(schemaVersion: grant.schemaVersion)
      let timer: Scheduled<Void> = topic.eventLoop.scheduleTask(in: .seconds(Self.timeoutSeconds)) {
        self.finish(rest: "No receipt within \(Self.timeoutSeconds) seconds")
      }
      waiting = (grant.producer, done, timer)
      _ = limits.publishLimit?.take(messages: run.messages, bytes: run.byteCount)
      pending.add(count: run.count, bytes: run.byteCount)
      pending.report()
      topic.publish(grant.producer, run, nowMs: WallClock.nowMs())
    } catch {
      topic.close(grant.producer, requestID: nil)
      done.fail(error)
    }
    return done.futureResult
  }

  private func encode(schemaVersion: [UInt8]?) throws -> PublishRun {
    let (nowMs, maxMessageSize): (Int64, Int) = (WallClock.nowMs(), context.configuration.maxMessageSize)
    var buffer: ByteBuffer = ByteBuffer()
    let entries: [Range<Int>] = try batch.messages.map { message in
      let start: Int = buffer.readableBytes
      try message.encode(producerName: batch.producerName, schemaVersion: schemaVersion, nowMs: nowMs, into: &buffer)
      return start..<buffer.readableBytes
    }
    var run: PublishRun = PublishRun(producerID: 0, bytes: buffer)
    for (index, entry) in entries.enumerated() {
      run.append(SendCommand(producerID: 0, sequenceID: UInt64(index)), entry: entry, maxMessageSize: maxMessageSize)
    }
    return run
  }

  private func receive(_ replies: [PublishReply]) {
    pending.settle(replies)
    guard context.isSureOfItsTopics else { return finish(rest: "The broker may have lost the topic") }
    guard topic.lease.isHeld else { return finish(rest: "The region has no lease for the namespace") }
    let ids: ClientMessageIDs = resolver.messageIDs(in: topic.name.namespace)
    func stored(_ position: Position) -> PublishBatch.Outcome {
      .stored(at: Position(ledgerID: ids.shown(ledgerID: position.ledgerID), entryID: position.entryID))
    }
    for reply in replies {
      switch reply.outcome {
      case .receipts(let receipts): for receipt in receipts { note(stored(receipt.position), at: receipt.sequenceID) }
      case .receipt(let index, _, let position): note(stored(position), at: index)
      case .failed(let index, .notAllowedError, let reason): note(.rejected(reason: reason), at: index)
      case .failed(_, _, let reason), .refused(_, _, let reason):
        finish(rest: reason)
      case .closedByBroker, .closedForRejection:
        finish(rest: "The topic closed its producers before the message was confirmed")
      case .silent, .hold, .release, .watermark, .closedByClient, .ready: break
      }
    }
  }

  private func note(_ outcome: PublishBatch.Outcome, at index: UInt64) {
    guard waiting != nil else { return }
    guard index == outcomes.count else { return finish(rest: "A message of the request got no receipt") }
    outcomes.append(outcome)
    if outcomes.count == batch.messages.count { finish(rest: "") }
  }

  /// - Parameter reason: why the remaining messages have no receipt.
  private func finish(rest reason: String) {
    guard let (producer, done, timer) = waiting.take() else { return }
    timer.cancel()
    topic.close(producer, requestID: nil)
    outcomes += repeatElement(.unconfirmed(reason: reason), count: batch.messages.count - outcomes.count)
    done.succeed(())
  }
}
