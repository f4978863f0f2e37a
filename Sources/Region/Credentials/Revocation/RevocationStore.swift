import Access
import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// Keeps the region's token revocations in the metadata store, and applied to one broker or bookie. Thread-safe.
final class RevocationStore: Sendable {
  static let key: String = "/revoked-tokens"

  private let metadata: any MetadataStore
  private let doorkeeper: Doorkeeper
  private let region: String?
  private let logger: Logger
  private let changed: @Sendable () -> Void
  /// Loads run one at a time, so that a slow one cannot overwrite the result of a later one.
  private let loading: ConcurrencyLimit = ConcurrencyLimit(1)

  /// - Parameter region: nil for a bookie.
  init(
    _ metadata: any MetadataStore, _ doorkeeper: Doorkeeper, region: String?, logger: Logger,
    changed: @escaping @Sendable () -> Void = {}
  ) {
    (self.metadata, self.doorkeeper, self.region) = (metadata, doorkeeper, region)
    (self.logger, self.changed) = (logger, changed)
  }

  /// Call it before the ports open. A process that cannot read the list must not serve.
  func start(in parts: Assembly, on loop: any EventLoop) async throws {
    try await load()
    let task: Task<Void, Never> = Task(on: loop) { await self.follow() }
    parts.add("the token revocations") { task.cancel() }
  }

  /// Reads the stored list and applies it.
  @discardableResult
  func load() async throws -> RevocationList {
    try await loading.withSlot { [self] in
      let list: RevocationList = try Self.decode(await metadata.get(Self.key))
      guard list != doorkeeper.revocations else { return list }
      doorkeeper.use(revocations: list, of: region)
      changed()
      logger.notice("loaded token revocations", metadata: ["entries": "\(list.entries.count)"])
      return list
    }
  }

  func adding(_ revocations: [Revocation], to list: RevocationList) throws -> RevocationList {
    let (settings, nowMs): (AccessConfiguration, Int64) = (doorkeeper.settings, WallClock.nowMs())
    let leewayMs: Int64 = 1000 * Int64(settings.leewaySeconds)
    return try revocations.reduce(into: list) {
      try $0.add($1, nowMs: nowMs, expiredBeforeMs: nowMs - leewayMs - RevocationList.marginMs)
    }
  }

  func add(_ revocations: [Revocation]) async throws {
    guard !revocations.allSatisfy(doorkeeper.revocations.covers) else { return }
    try await change { $0 = try adding(revocations, to: $0) }
  }

  func change(_ body: (inout RevocationList) throws -> Void) async throws {
    try await metadata.update(Self.key) { record in
      var list: RevocationList = try Self.decode(record)
      try body(&list)
      return try PolicyJSON.encode(list)
    }
    try await load()
  }

  /// Adds a saved list to the stored one.
  static func restore(_ saved: RevocationList, into metadata: any MetadataStore) async throws {
    try await metadata.update(key) { record in
      var list: RevocationList = try decode(record)
      // Entry by entry, a full list might not fit again.
      if record == nil { list = saved }
      for entry in saved.entries { try list.add(entry, nowMs: WallClock.nowMs(), expiredBeforeMs: 0) }
      return try PolicyJSON.encode(list)
    }
  }

  static func hasEntries(in metadata: any MetadataStore) async throws -> Bool {
    try !decode(await metadata.get(key)).entries.isEmpty
  }

  private func follow() async {
    while !Task.isCancelled {
      await logger.attempt("watch token revocations", level: .debug) {
        let events: AsyncStream<MetadataEvent> = try await metadata.watch(prefix: Self.key)
        try await load()
        for await _ in events { try await load() }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  private static func decode(_ record: MetadataRecord?) throws -> RevocationList {
    try record.map { try PolicyJSON.decode(RevocationList.self, from: $0.value, what: "record at \(key)") }
      ?? RevocationList()
  }
}
