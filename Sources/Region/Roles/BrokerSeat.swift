import Broker
import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// The right to be the broker of a region: a key with a lease. Topics have no owner among several brokers yet, so there is
/// one at a time; another one that is started waits as long as a broker that died holds the seat, and then says who has it.
package struct BrokerSeat: Ownership {
  package static let key = "/region/broker"

  private struct Holder: Codable {
    var broker: String
    /// Tells two processes of one address apart.
    var process: String
  }

  private let seat: LeasedKey
  private let onLost: @Sendable (String) -> Void

  /// Takes the seat.
  /// - Parameters:
  ///   - broker: how this broker is reached, for people.
  ///   - ttl: how long the seat stays taken after its holder died.
  ///   - onLost: called once with a sentence when another broker has the seat; this one must stop.
  /// - Throws: ``RegionError`` if another broker has it and keeps it.
  package static func take(
    broker: String, metadata: any MetadataStore, ttl: Duration, logger: Logger,
    onLost: @escaping @Sendable (String) -> Void
  ) async throws -> BrokerSeat {
    let holder = Holder(broker: broker, process: String(Chance.number(in: 0...UInt64.max), radix: 16))
    let seat = LeasedKey(key, value: try PolicyJSON.encode(holder), .exclusive, ttl: ttl, in: metadata)
    var deadline: NIODeadline?
    while let other = try await seat.take() {
      var name: String { (try? PolicyJSON.decode(Holder.self, from: other, what: "seat"))?.broker ?? "unknown" }
      if let deadline, deadline <= .now() {
        await seat.release()
        throw RegionError(
          "the region has a broker already (\(name)), and several at once are not supported; stop it first")
      } else if deadline == nil {
        logger.notice("waiting for the end of the broker \(name), or of its lease")
        deadline = .now() + TimeAmount((seat.lease?.ttl ?? ttl) * 2)
      }
      try await pause(for: .milliseconds(200))
    }
    return BrokerSeat(seat: seat, onLost: onLost)
  }

  /// Keeps the seat for `broker` from now on.
  func keep(for broker: Broker, on loop: any EventLoop, logger: Logger) {
    seat.keep(
      on: loop, logger: logger, onRegained: { await broker.checkOwnership() },
      onLost: { onLost("another broker has taken this region over") })
  }

  /// Leaves the seat to others.
  package func release() async { await seat.release() }

  package func remoteOwner(of topic: TopicName) -> BrokerAddress? { nil }

  package func confirm(_ topic: TopicName) async throws {
    guard try await seat.isHeld() else { throw RegionError("this broker has lost the region's seat") }
  }
}
