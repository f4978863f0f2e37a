import EventLoops
import PulsarClient
import Telemetry

/// Connections for streams that are made alongside an attempt of the control connection. Making them afterwards would add
/// three round trips to an outage. Confined to `eventLoop`.
///
/// Of the attempts to reach one broker, only the first that it accepts costs it a handshake.
final class SpareConnections: @unchecked Sendable {
  private final class Spare: @unchecked Sendable {
    /// The attempt that the broker has accepted.
    var accepted: EventLoopFuture<PulsarConnection>?
    var open: PulsarConnection?

    func close() { accepted?.whenSuccess { $0.close(.connection("connection is no longer needed")) } }
  }

  private let eventLoop: any EventLoop
  private let logger: Logger
  private var spares: [ServiceAddress: Spare] = [:]

  init(eventLoop: any EventLoop, logger: Logger) { (self.eventLoop, self.logger) = (eventLoop, logger) }

  /// Begins an attempt, unless the broker has accepted one. A connection that is not taken within `lifetime` is closed,
  /// because no heartbeat watches it.
  func prepare(to address: ServiceAddress, options: ConnectionOptions, lifetime: TimeAmount) {
    eventLoop.assertInEventLoop()
    let spare: Spare = spares[address] ?? Spare()
    guard spare.accepted == nil else { return }
    spares[address] = spare
    let promise: EventLoopPromise<PulsarConnection> = eventLoop.makePromise(of: PulsarConnection.self)
    let attempt: EventLoopFuture<PulsarConnection> = promise.futureResult
    var options: ConnectionOptions = options
    // The connection keeps its options.
    options.shouldHandshake = { [weak self, weak spare, weak attempt] in
      guard let self, let spare, let attempt else { return false }
      // An address with several hosts asks for each.
      if let accepted = spare.accepted { return accepted === attempt }
      guard spares[address] === spare else { return false }
      spare.accepted = attempt
      attempt.whenSuccess { spare.open = $0 }
      attempt.whenFailure { _ in self.discard(spare, to: address) }
      eventLoop.scheduleTask(in: lifetime) { self.discard(spare, to: address) }
      return true
    }
    promise.completeWith(PulsarConnection.connect(to: address, options: options, on: eventLoop, logger: logger))
  }

  /// Hands over the connection that the broker has accepted, if any, and abandons the other attempts.
  func take(to address: ServiceAddress) -> EventLoopFuture<PulsarConnection>? {
    guard let spare = spares.removeValue(forKey: address), spare.open?.isActive != false else { return nil }
    return spare.accepted
  }

  func discardAll() {
    for (address, spare) in spares.sorted(by: { "\($0.key)" < "\($1.key)" }) { discard(spare, to: address) }
  }

  private func discard(_ spare: Spare, to address: ServiceAddress) {
    if spares[address] === spare { spares.removeValue(forKey: address)?.close() }
  }
}
