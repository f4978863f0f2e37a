import EventLoops
import Topics

/// The limits that all clients of a broker share. Thread-safe.
///
/// It is a struct of references, so that the publish path reaches them without another indirection.
struct BrokerLimits: Sendable {
  /// What all clients have published and bookies have not stored.
  let publishBuffer: PublishBuffer
  /// The large frames of clients, from their first byte until they are stored.
  let frameMemory: MemoryBudget
  let readMemory: MemoryBudget
  let lookups: RequestLimit
  private let publishRate: BrokerPublishLimit
  private let connections: NIOLockedValueBox<ConnectionLimit> = NIOLockedValueBox(ConnectionLimit())

  init(_ configuration: BrokerConfiguration, readMemory: MemoryBudget) {
    self.readMemory = readMemory
    publishBuffer = PublishBuffer(limit: configuration.maxMessagePublishBufferSize)
    frameMemory = MemoryBudget(limit: publishBuffer.limit > 0 ? publishBuffer.limit : .max / 4)
    lookups = RequestLimit(configuration.maxConcurrentLookupRequest)
    publishRate = BrokerPublishLimit(
      messages: configuration.brokerPublisherThrottlingMaxMessageRate,
      bytes: configuration.brokerPublisherThrottlingMaxByteRate)
  }

  @inline(__always)
  var publishLimit: BrokerPublishLimit? { publishRate.isActive ? publishRate : nil }

  /// Applies the dynamic settings.
  func apply(_ new: BrokerConfiguration) {
    lookups.setLimit(new.maxConcurrentLookupRequest)
    publishRate.set(
      messages: new.brokerPublisherThrottlingMaxMessageRate, bytes: new.brokerPublisherThrottlingMaxByteRate)
  }

  /// Returns false if `most` connections have such a seat already.
  func take(_ seat: ConnectionLimit.Seat, of most: Int) -> Bool {
    connections.withLockedValue { $0.take(seat, of: most) }
  }

  func free(_ seats: Set<ConnectionLimit.Seat>) { connections.withLockedValue { $0.free(seats) } }
}
