import Access
import Catalog
import EventLoops
import MetadataStore
import Telemetry
import Transport

/// Keeps the shared credentials in the metadata store applied to the TLS ports of a broker or proxy. Thread-safe.
package final class GuestTrust: Sendable {
  let authorities: GuestAuthorities = GuestAuthorities()

  private let metadata: any MetadataStore
  private let logger: Logger
  /// Loads run one at a time, so that a slow one cannot overwrite the result of a later one.
  private let loading: ConcurrencyLimit = ConcurrencyLimit(1)
  private let applied: NIOLockedValueBox<SharedIssuerStore.Records> = NIOLockedValueBox([:])
  private let parsed: NIOLockedValueBox<GuestIssuers> = NIOLockedValueBox(GuestIssuers())
  private let observer: NIOLockedValueBox<@Sendable (GuestIssuers) -> Void> = NIOLockedValueBox({ _ in })

  package init(_ metadata: any MetadataStore, logger: Logger) { (self.metadata, self.logger) = (metadata, logger) }

  var records: SharedIssuerStore.Records { applied.withLockedValue { $0 } }

  /// Call it before the ports open. It reads the records, and then follows their changes.
  func start(
    in parts: Assembly, on loop: any EventLoop, changed: @escaping @Sendable (GuestIssuers) -> Void = { _ in }
  ) async throws {
    observer.withLockedValue { $0 = changed }
    try await load()
    let task: Task<Void, Never> = Task(on: loop) { await self.follow() }
    parts.add("the shared credentials") { task.cancel() }
  }

  /// - Parameter namespace: the only one that may have changed; nil for all.
  func load(_ namespace: NamespaceName? = nil) async throws {
    try await loading.withSlot { [self] in
      let read: SharedIssuerStore.Records = try await SharedIssuerStore(metadata).read(namespace, logger: logger)
      guard namespace.map({ read[$0] != records[$0] }) ?? (read != records) else { return }
      var stored: SharedIssuerStore.Records = namespace == nil ? read : records
      if let namespace { stored[namespace] = read[namespace] }
      let issuers: GuestIssuers = try await issuers(of: stored, changing: namespace)
      parsed.withLockedValue { $0 = issuers }
      for region in issuers.unreadable {
        logger.error("ignoring unreadable shared credentials", metadata: ["issuer": region])
      }
      authorities.replace(with: issuers.trusts)
      observer.withLockedValue { $0 }(issuers)
      applied.withLockedValue { $0 = stored }
    }
  }

  private func issuers(of stored: SharedIssuerStore.Records, changing namespace: NamespaceName?) async throws
    -> GuestIssuers
  {
    if let namespace, let new = stored[namespace], records[namespace, default: [:]].allSatisfy({ new[$0] == $1 }),
      let extended = parsed.withLockedValue({ $0.extended(to: namespace, with: new) })
    {
      return extended
    }
    return try await NIOThreadPool.singleton.runIfActive { GuestIssuers(stored) }
  }

  private func follow() async {
    while !Task.isCancelled {
      await logger.attempt("watch shared credentials", level: .debug) {
        let events: AsyncStream<MetadataEvent> = try await metadata.watch(prefix: SharedIssuerStore.prefix)
        try await load()
        for await event in events {
          let parts: [Substring] = event.key.dropFirst(SharedIssuerStore.prefix.count).split(separator: "/")
          try await load(try? NamespaceName(parts.dropLast().joined(separator: "/")))
        }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }
}
