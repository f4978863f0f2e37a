import EventLoops
import PulsarWire
import Topics

/// Go's producers, which resend on the same connection after the broker has closed them.
extension ClientSession {
  /// Producers that the client has abandoned count too. A new connection starts without them.
  private static let mostResendOrders: Int = 100_000
  private static let resendTimeout: TimeAmount = .seconds(1)
  private static let rejectionPause: TimeAmount = .seconds(1)

  /// Returns false if it has closed the connection.
  func watchResends(of id: UInt64) -> Bool {
    guard ClientFamily(version: client?.version ?? "") == .go, resendOrders[id] == nil else { return true }
    guard resendOrders.count < Self.mostResendOrders else {
      abort("it has used \(Self.mostResendOrders) producer IDs")
      return false
    }
    resendOrders[id] = ResendOrder()
    return true
  }

  /// The part of an open producer's run that overtakes no earlier message.
  func inOrder(_ run: PublishRun, life: UInt64) -> PublishRun? {
    guard let index = resendOrders.index(forKey: run.producerID) else { return run }
    if let admitted = resendOrders.values[index].admit(run) { return admitted }
    // If the earlier messages have timed out, no resend comes. A new connection has no late messages.
    eventLoop.scheduleTask(in: Self.resendTimeout) { [weak self, id = run.producerID] in
      guard let self, producers[id]?.life == life, resendOrders[id]?.awaitsResend == true else { return }
      abort("producer \(id) has not resent its unconfirmed messages")
    }
    return nil
  }

  /// Go reconnects without a backoff.
  func closeAfterPause(_ id: UInt64) {
    eventLoop.scheduleTask(in: Self.rejectionPause) { [weak self] in
      guard let self, producers[id] == nil else { return }
      send(.closeProducer(id))
    }
  }
}
