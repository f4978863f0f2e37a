import EventLoops
import MetadataStore

/// A metadata store that does not take, or does not give, some keys while a test says so.
final class FaultyMetadata: MetadataStore {
  private let store: any MetadataStore
  private let refused = NIOLockedValueBox<String?>(nil)
  private let hidden = NIOLockedValueBox<String?>(nil)
  private let topicWatches = NIOLockedValueBox<[Task<Void, Never>]>([])
  private let interlude = NIOLockedValueBox<(part: String, body: @Sendable () async throws -> Void)?>(nil)

  init(_ store: any MetadataStore) {
    self.store = store
  }

  /// Whether keys with `part` in them are refused; `nil` for none.
  func refuse(_ part: String?) { refused.withLockedValue { $0 = part } }

  /// Whether keys with `part` in them cannot be read; `nil` for none.
  func hide(_ part: String?) { hidden.withLockedValue { $0 = part } }

  /// Holds the next write of a key with `part` in it until `body` has run.
  func delayWrite(of part: String, by body: @escaping @Sendable () async throws -> Void) {
    interlude.withLockedValue { $0 = (part, body) }
  }

  func put(
    _ key: String, _ value: [UInt8], expected: ExpectedVersion, lease: MetadataLease?
  ) async throws -> MetadataVersion {
    if let part = refused.withLockedValue({ $0 }), key.contains(part) {
      throw MetadataError.storage("refused by a test")
    }
    try await interlude.withLockedValue { $0.map { key.contains($0.part) } == true ? $0.take() : nil }?.body()
    return try await store.put(key, value, expected: expected, lease: lease)
  }

  func get(_ key: String) async throws -> MetadataRecord? {
    if let part = hidden.withLockedValue({ $0 }), key.contains(part) { throw MetadataError.storage("hidden by a test") }
    return try await store.get(key)
  }
  func delete(_ key: String, expected: ExpectedVersion) async throws { try await store.delete(key, expected: expected) }
  func list(prefix: String, after: String?, limit: Int) async throws -> [MetadataRecord] {
    try await store.list(prefix: prefix, after: after, limit: limit)
  }
  func keys(prefix: String, after: String?, limit: Int) async throws -> [String] {
    try await store.keys(prefix: prefix, after: after, limit: limit)
  }
  func watch(prefix: String) async throws -> AsyncStream<MetadataEvent> {
    let events = try await store.watch(prefix: prefix)
    guard prefix.hasPrefix("/topics/") else { return events }
    let (stream, continuation) = AsyncStream.makeStream(of: MetadataEvent.self)
    let task = Task {
      for await event in events { continuation.yield(event) }
      continuation.finish()
    }
    topicWatches.withLockedValue { $0.append(task) }
    return stream
  }

  /// Ends the watches of topics, as etcd does when it cannot vouch for them.
  func endTopicWatches() { for task in topicWatches.withLockedValue({ $0 }) { task.cancel() } }

  func grantLease(ttl: Duration) async throws -> MetadataLease { try await store.grantLease(ttl: ttl) }
  func nextSequence(_ name: String) async throws -> Int64 { try await store.nextSequence(name) }
  func close() async throws { try await store.close() }
}
