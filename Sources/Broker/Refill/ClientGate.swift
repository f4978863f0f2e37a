import Catalog
import EventLoops
import Failover
import MetadataStore
import Ownership
import Synchronization
import Telemetry

/// Keeps a rebuilt region closed to clients until it is refilled. Thread-safe.
///
/// A region closes only before its first broker starts, so a broker that has seen it open never looks again.
package final class ClientGate: Sendable {
  private static let pollInterval: Duration = .milliseconds(100)

  private let metadata: any MetadataStore
  private let region: String
  private let closed: Atomic<Bool> = Atomic(false)

  init(of region: String, in metadata: any MetadataStore) { (self.region, self.metadata) = (region, metadata) }

  /// Closes a region that has no incarnation yet, so the setting is harmless at every later start.
  package static func closeIfNew(_ metadata: any MetadataStore, logger: Logger) async throws {
    if try await metadata.get(LedgerNumbers.incarnation) == nil {
      try await metadata.update(RegionKeys.closure) {
        try $0?.value ?? PolicyJSON.encode(RegionClosure(isClosed: true))
      }
    } else if try await metadata.get(RegionKeys.closure) == nil {
      logger.notice("region is open to clients: startClosed applies only to a region without metadata")
    }
  }

  package var isClosed: Bool { closed.load(ordering: .relaxed) }

  var reason: String { "region \(region) was rebuilt, and is closed to clients until its refill ends" }

  /// Clients retry after this error. They give up after one about credentials or a missing namespace.
  package var refusal: BrokerError { .notReady("The service is not available: \(reason)") }

  package func state() async throws -> RegionClosure {
    try await metadata.get(RegionKeys.closure).map(Self.decode) ?? RegionClosure(isClosed: false)
  }

  package func noteRefilled(_ namespace: NamespaceName) async throws {
    try await metadata.update(RegionKeys.closure) { record in
      guard var closure: RegionClosure = try record.map(Self.decode) else { return nil }
      if !closure.refilled.contains(namespace.description) { closure.refilled.append(namespace.description) }
      return try PolicyJSON.encode(closure)
    }
  }

  package func open() async throws {
    try await metadata.delete(RegionKeys.closure)
    closed.store(false, ordering: .relaxed)
  }

  /// Before the broker listens.
  func load() async throws {
    let record: MetadataRecord? = try await metadata.get(RegionKeys.closure)
    closed.store(record != nil, ordering: .relaxed)
  }

  /// Finds out whether another broker has opened the region.
  func refresh() async throws {
    if isClosed, try await metadata.get(RegionKeys.closure) == nil { closed.store(false, ordering: .relaxed) }
  }

  /// Waits until the region opens, and repeats `listen` until it succeeds or the task is cancelled.
  func whenOpen(logger: Logger, _ listen: () async throws -> Void) async {
    logger.warning("region is closed to clients until `meridian replication refill` or `replication open` opens it")
    while !Task.isCancelled {
      do {
        try await refresh()
        if !isClosed {
          try await listen()
          return logger.info("region is open to clients")
        }
      } catch {
        logger.log(
          level: isClosed ? .debug : .error, "failed to open the client ports", metadata: ["reason": "\(error)"])
        await pauseUnlessCancelled(for: .seconds(1))
      }
      await pauseUnlessCancelled(for: Self.pollInterval)
    }
  }

  private static func decode(_ record: MetadataRecord) throws -> RegionClosure {
    try PolicyJSON.decode(RegionClosure.self, from: record.value, what: "record at \(record.key)")
  }
}
