import EventLoops
import Telemetry
import Transport

/// When a connection is read, and when it waits.
extension ClientSession {
  func shutIfTooMuchIsPending() {
    let configuration = broker.initialConfiguration
    if pending.isTooMuch(
      count: configuration.maxPendingPublishRequestsPerConnection,
      bytes: configuration.maxPendingPublishBytesPerConnection)
    {
      shutGate(.publishes)
    }
  }

  /// The last resort when stalled sockets hold all memory for reads, as they can with large messages.
  func watchOutput() {
    guard !isOutputWatched, !isClosed, !isWritable else { return }
    isOutputWatched = true
    eventLoop.scheduleTask(in: .seconds(5)) { [weak self, before = connection.sentBytes] in
      guard let self else { return }
      isOutputWatched = false
      guard broker.limits.readMemory.hasWaiters, connection.sentBytes == before, connection.waitingBytes > 0 else {
        return watchOutput()
      }
      Limit.slowReader.reached()
      abort("client read no data for 5 seconds while other consumers were waiting for memory", level: .warning)
    }
  }

  /// The broker's publish rate counts what was read just now.
  func takeFromBrokerRate() {
    guard published.messages > 0, let limit = broker.limits.publishLimit else { return }
    let wait = limit.take(messages: published.messages, bytes: published.bytes)
    published = (0, 0)
    guard wait > .zero else { return }
    shutGate(.brokerRate)
    waitForBrokerRate(wait)
  }

  private func waitForBrokerRate(_ wait: TimeAmount) {
    // The limit may be raised or removed during a long wait.
    eventLoop.scheduleTask(in: min(wait, .seconds(1))) { [weak self] in
      guard let self, !isClosed else { return }
      // Others may have used up meanwhile what there was.
      let more = broker.limits.publishLimit?.wait ?? .zero
      if more > .zero { waitForBrokerRate(more) } else { openGate(.brokerRate) }
    }
  }

  func hold(for topic: ObjectIdentifier) {
    holders.insert(topic)
    shutGate(.topicRate)
  }

  func release(by topic: ObjectIdentifier) {
    holders.remove(topic)
    if holders.isEmpty { openGate(.topicRate) }
  }

  /// Asks the topics behind an outbox to say when they have done what they were asked.
  func mark(_ outbox: TopicOutbox) {
    outbox.eventLoop.execute { [weak self] in
      guard let self else { return }
      eventLoop.execute { self.markReached(outbox) }
    }
  }

  private func markReached(_ outbox: TopicOutbox) {
    guard !isClosed else { return }
    if outbox.caughtUp() { mark(outbox) }
    if !outboxes.values.contains(where: \.isBehind) { openGate(.topics) }
  }

  /// Something forbids reading.
  func shutGate(_ reason: ReadGate.Reasons) {
    if gate.isOpen { connection.pauseReading() }
    gate.shut(reason)
    if reason != .unwritable { FrameReservation(self).notePause() }
  }

  /// A reason not to read is gone.
  func openGate(_ reason: ReadGate.Reasons) {
    gate.open(reason)
    guard gate.isOpen, !isClosed else { return }
    if !held.isEmpty {
      decodeHeld()
      flushOutboxes()
    }
    if gate.isOpen { connection.resumeReading() }
  }

  /// Counts a request whose answer takes its time.
  func requestBegan() {
    eventLoop.assertInEventLoop()
    pendingRequests += 1
    if pendingRequests >= broker.initialConfiguration.maxPendingRequestsPerConnection { shutGate(.requests) }
  }

  func requestEnded() {
    eventLoop.assertInEventLoop()
    pendingRequests -= 1
    if pendingRequests <= broker.initialConfiguration.maxPendingRequestsPerConnection / 2 { openGate(.requests) }
  }
}
