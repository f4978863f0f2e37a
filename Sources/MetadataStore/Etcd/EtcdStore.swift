import EventLoops
import FoundationEssentials
import HTTP
import Telemetry

/// A metadata store of several processes: an etcd cluster (v3 API).
///
/// Versions are etcd's revisions. Concurrent changes can share one. Every change is made exactly once, also when answers are lost or
/// members fail meanwhile (see `EtcdWrite`); only when no member answers until `operationTimeout` does a call throw
/// `MetadataError.storage`. Watches are taken up on another member when theirs goes away, and end only when etcd has
/// compacted what they missed, or was restored from an older state. Reads are linearizable.
public final class EtcdStore: MetadataStore {
  private let client: EtcdClient
  private let keys: EtcdKeys
  private let reads: EtcdReads
  private let leases: EtcdLeases
  private let changes: EtcdChanges
  private let watches: EtcdWatches
  private let sequences: EtcdSequences
  private let upkeep: EtcdUpkeep
  private let isClosed = NIOLockedValueBox(false)

  private init(client: EtcdClient, logger: Logger) {
    self.client = client
    keys = EtcdKeys(root: client.configuration.root)
    reads = EtcdReads(client: client)
    leases = EtcdLeases(client: client, logger: logger)
    let session = EtcdSession(leases: leases, root: keys.sessions)
    changes = EtcdChanges(EtcdChange(client: client, session: session, leases: leases))
    let watches = EtcdWatches(client: client, keys: keys, logger: logger)
    self.watches = watches
    sequences = EtcdSequences(client: client, keys: keys)
    upkeep = EtcdUpkeep(client: client, keys: keys, logger: logger)
    client.onRestoration { [weak watches] reason in
      logger.error(
        "metadata was rolled back: etcd was restored from a snapshot or replaced; reloading all metadata",
        metadata: ["reason": "\(reason)"])
      watches?.endAll("the metadata was rolled back")
    }
  }

  /// Connects to the cluster; returns when it answers.
  /// - Throws: `MetadataError.storage` when no member answers within `operationTimeout`.
  public static func open(_ configuration: EtcdConfiguration, logger: Logger) async throws -> EtcdStore {
    let client = try EtcdClient(configuration)
    let store = EtcdStore(client: client, logger: logger)
    do {
      _ = try await store.keys(prefix: "/", after: nil, limit: 1)
    } catch {
      store.upkeep.end()
      await client.close()
      let members = configuration.endpoints.map(\.description).joined(separator: ", ")
      throw MetadataError.storage("\(MetadataError.unusableCluster) (\(members)): \(error)")
    }
    return store
  }

  // MARK: Reading

  /// The record at `key`, or nil when there is none.
  public func get(_ key: String) async throws -> MetadataRecord? {
    try MetadataKey.validate(key)
    var request = EtcdRangeRequest()
    request.key = keys.record(key)
    do {
      return try await reads.read(request).kvs.first.flatMap(record)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// The first records under `prefix` after `after`, in key order.
  public func list(prefix: String, after: String?, limit: Int) async throws -> [MetadataRecord] {
    try await scan(prefix, after, limit, keysOnly: false).compactMap(record)
  }

  /// The first records under `prefix` between `after` and `before`, in key order.
  public func list(prefix: String, after: String?, before: String?, limit: Int) async throws -> [MetadataRecord] {
    try await scan(prefix, after, limit, before: before, keysOnly: false).compactMap(record)
  }

  /// The first keys under `prefix` after `after`, in order.
  public func keys(prefix: String, after: String?, limit: Int) async throws -> [String] {
    try await scan(prefix, after, limit, keysOnly: true).compactMap { keys.key($0.key) }
  }

  private func record(_ found: EtcdKeyValue) -> MetadataRecord? {
    keys.key(found.key).map {
      MetadataRecord(key: $0, value: Array(found.value), version: MetadataVersion(rawValue: found.modRevision))
    }
  }

  private func scan(_ prefix: String, _ after: String?, _ limit: Int, before: String? = nil, keysOnly: Bool)
    async throws -> [EtcdKeyValue]
  {
    var found: [EtcdKeyValue] = []
    var page = keysOnly ? 10_000 : 1000
    var (from, end) = keys.range(prefix: prefix, after: after)
    if let bound = before.map({ keys.range(prefix: $0, after: nil).from }), bound.lexicographicallyPrecedes(end) {
      end = bound
    }
    while found.count < limit, from.lexicographicallyPrecedes(end) {
      var request = EtcdRangeRequest()
      (request.key, request.rangeEnd, request.keysOnly) = (from, end, keysOnly)
      request.limit = Int64(min(page, limit - found.count))
      let answer: EtcdRangeResponse
      do {
        answer = try await reads.read(request)
      } catch EtcdFailure.refused(.resourceExhausted, _) where page > 1 {
        // The page is longer than an answer may be.
        page = max(1, page / 8)
        continue
      } catch let failure as EtcdFailure {
        throw failure.metadataError
      }
      found += answer.kvs
      guard answer.more, let last = answer.kvs.last else { break }
      from = last.key + [0]
    }
    return found
  }

  // MARK: Changing

  /// Sets `key` to `value` if its present version is as expected.
  @discardableResult
  public func put(
    _ key: String, _ value: [UInt8], expected: ExpectedVersion, lease: MetadataLease?
  ) async throws -> MetadataVersion {
    try MetadataKey.validate(key)
    try MetadataKey.validate(value: value, of: key)
    if let lease, lease.isExpired { throw isClosed.withLockedValue { $0 } ? MetadataError.closed : .leaseExpired }
    do {
      return try await change(key, to: Data(value), expected, lease)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// Makes all writes in one transaction of etcd, or none.
  public func commit(_ transaction: MetadataTransaction) async throws -> [MetadataVersion] {
    try transaction.validate()
    var parts: [EtcdChange.Part] = transaction.writes.map { part($0.key, Data($0.value), $0.expected) }
    if let (key, version) = transaction.unchanged {
      parts.append(
        EtcdChange.Part(key: key, record: keys.record(key), value: nil, revision: version.rawValue, isCondition: true))
    }
    guard !parts.isEmpty else { return [] }
    do {
      return Array(repeating: try await changes.make(parts, lease: nil), count: transaction.writes.count)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// Removes `key` if its present version is as expected.
  public func delete(_ key: String, expected: ExpectedVersion) async throws {
    try MetadataKey.validate(key)
    do {
      _ = try await change(key, to: nil, expected, nil)
    } catch is EtcdFailure {
      try await deleteWithoutMarker(key, expected)
    }
  }

  /// An etcd that is full takes no marker. It takes no other puts either, so what is looked at first stays as it is.
  private func deleteWithoutMarker(_ key: String, _ expected: ExpectedVersion) async throws {
    guard expected.allows(try await get(key)?.version) else { throw MetadataError.versionMismatch(key: key) }
    var delete = EtcdDeleteRangeRequest()
    delete.key = keys.record(key)
    _ = try await call(.deleteRange, delete)
  }

  private func change(
    _ key: String, to value: Data?, _ expected: ExpectedVersion, _ lease: MetadataLease?
  ) async throws -> MetadataVersion {
    try await changes.make([part(key, value, expected)], lease: lease)
  }

  private func part(_ key: String, _ value: Data?, _ expected: ExpectedVersion) -> EtcdChange.Part {
    let revision: Int64? =
      switch expected {
      case .any: nil
      case .absent: 0
      case .exactly(let version): version.rawValue
      }
    return EtcdChange.Part(key: key, record: keys.record(key), value: value, revision: revision)
  }

  /// The next number of the sequence `name`; above all that this process was given, also after etcd was restored.
  public func nextSequence(_ name: String) async throws -> Int64 {
    do {
      return try await sequences.next(name)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// Sees to it that later numbers of the sequence are above `number`.
  public func raiseSequence(_ name: String, to number: Int64) async throws {
    do {
      try await sequences.raise(name, to: number)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// How often the cluster turned out to be older than it had been, or another one.
  public var restorations: Int { client.restorations }

  /// How full the fullest member is.
  public var fill: MetadataFill? { upkeep.fill }

  // MARK: Watches and leases

  /// Every change made after this call returned to keys that begin with `prefix`.
  public func watch(prefix: String) async throws -> AsyncStream<MetadataEvent> {
    try await watches.watch(prefix: prefix)
  }

  /// A lease that is kept alive until it is revoked, its last reference is dropped, or the store is closed. It ends, too, when
  /// the cluster could not be reached for its whole time to live. The time is rounded up to what the cluster grants.
  public func grantLease(ttl: Duration) async throws -> MetadataLease {
    do {
      return try await leases.grant(ttl: ttl)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  /// From `limit` on nothing waits for a cluster that does not answer.
  public func giveUp(after limit: Duration) { client.giveUp(after: limit) }

  /// Revokes the leases, ends the watches, and closes the connections. Calling it again does nothing.
  public func close() async throws {
    let isFirst = isClosed.withLockedValue { closed in
      defer { closed = true }
      return !closed
    }
    guard isFirst else { return }
    upkeep.end()
    await leases.close()
    await watches.close()
    await client.close()
  }

  /// Makes etcd forget what was before `version`, for tests.
  func compact(_ version: MetadataVersion) async throws {
    var request = EtcdCompactionRequest()
    request.revision = version.rawValue
    request.physical = true
    _ = try await call(.compact, request)
  }

  private func call<Request, Response>(
    _ method: EtcdMethod<Request, Response>, _ request: Request
  ) async throws -> Response {
    do {
      return try await client.call(method, request)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }
}
