import EventLoops
import MetadataStore

/// A metadata store that notes each request, and can fail a transaction at any point.
final class CountingMetadata: MetadataStore {
  struct State {
    var requests: [String] = []
    /// If set, a transaction makes so many of its writes at most, and then fails.
    var writesBeforeFailure: Int?
  }

  let state = NIOLockedValueBox(State())
  private let store: any MetadataStore

  init(_ store: any MetadataStore) { self.store = store }

  /// The requests since the last call, each with the first components of its keys. Those for bookies are left out.
  func take() -> [String] {
    state.withLockedValue { state in
      defer { state.requests = [] }
      return state.requests.filter { !$0.hasSuffix(" bookies") }
    }
  }

  private func note(_ verb: String, _ keys: [String]) {
    // Whether a repair is marked depends on the bookies' timing.
    guard !keys.contains(where: { $0.hasPrefix("/ledgers/underreplicated") }) else { return }
    let kinds = keys.map { String($0.split(separator: "/").first ?? "") }
    state.withLockedValue { $0.requests.append(([verb] + kinds).joined(separator: " ")) }
  }

  func get(_ key: String) async throws -> MetadataRecord? {
    note("read", [key])
    return try await store.get(key)
  }

  func put(
    _ key: String, _ value: [UInt8], expected: ExpectedVersion, lease: MetadataLease?
  ) async throws -> MetadataVersion {
    note("write", [key])
    return try await store.put(key, value, expected: expected, lease: lease)
  }

  func commit(_ transaction: MetadataTransaction) async throws -> [MetadataVersion] {
    note("write", transaction.writes.map(\.key))
    guard let count = state.withLockedValue({ $0.writesBeforeFailure }) else {
      return try await store.commit(transaction)
    }
    _ = try await store.commit(
      MetadataTransaction(Array(transaction.writes.prefix(count)), unchanged: transaction.unchanged))
    throw MetadataError.storage("injected")
  }

  func delete(_ key: String, expected: ExpectedVersion) async throws {
    note("delete", [key])
    try await store.delete(key, expected: expected)
  }

  func list(prefix: String, after: String?, limit: Int) async throws -> [MetadataRecord] {
    note("list", [prefix])
    return try await store.list(prefix: prefix, after: after, limit: limit)
  }

  func keys(prefix: String, after: String?, limit: Int) async throws -> [String] {
    try await list(prefix: prefix, after: after, limit: limit).map(\.key)
  }

  func nextSequence(_ name: String) async throws -> Int64 {
    note("number", [])
    return try await store.nextSequence(name)
  }

  func watch(prefix: String) async throws -> AsyncStream<MetadataEvent> { try await store.watch(prefix: prefix) }
  func grantLease(ttl: Duration) async throws -> MetadataLease { try await store.grantLease(ttl: ttl) }
  func close() async throws {}
}
