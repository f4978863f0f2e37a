import EventLoops

/// Tracks whether one namespace publishes heavily while nothing else uses the broker's storage. A value without a clock.
///
/// Short queues would then help nobody, and would split the journal's groups into many small syncs.
struct StorageContention: Sendable {
  enum Use: Sendable {
    /// - Parameter isHeavy: whether the namespace has much in flight, or has to wait.
    case publish(namespace: Int, isHeavy: Bool)
    /// Uncached reads, offloading, and replication in either direction.
    case other
  }

  private static let memory: TimeAmount = .seconds(5)

  private var lastPublisher: (namespace: Int, until: NIODeadline) = (0, .distantPast)
  private var heavyUntil: NIODeadline = .distantPast
  private var sharedUntil: NIODeadline = .distantPast

  func hasLonePublisher(at now: NIODeadline) -> Bool { now >= sharedUntil && now < heavyUntil }

  mutating func note(_ use: Use, now: NIODeadline) {
    let until: NIODeadline = now + Self.memory
    guard case .publish(let namespace, let isHeavy) = use else { return sharedUntil = until }
    if namespace != lastPublisher.namespace { sharedUntil = max(sharedUntil, lastPublisher.until) }
    lastPublisher = (namespace, until)
    if isHeavy { heavyUntil = until }
  }
}
