import EventLoops
import MetadataStore

/// One process's way to its ``MetadataServer``: it takes time, can be cut, and loses requests and answers.
final class MetadataClient: MetadataStore, @unchecked Sendable {
  let machine: Machine
  /// While it is, calls wait for a second and fail, leases are not renewed, and watches that miss something end.
  var isCut = false
  /// Calls that fail, of a hundred: half of them before, half after they were carried out.
  var failures = 0
  /// While it does, every `put` fails without effect. Reads and leases still work.
  var refusesWrites: Bool = false
  /// Runs once, between the next page of a list and its answer.
  var afterNextPage: (@Sendable () async throws -> Void)?
  /// Requests so far.
  private(set) var calls = 0
  private let server: MetadataServer
  private var watches: [(prefix: String, events: AsyncStream<MetadataEvent>.Continuation)] = []

  init(_ server: MetadataServer, _ machine: Machine) {
    self.server = server
    self.machine = machine
    server.clients.removeAll { $0.machine.isDead }
    server.clients.append(self)
  }

  private var stage: Stage { machine.internet.stage }

  func tell(_ event: MetadataEvent) {
    for watch in watches where event.key.hasPrefix(watch.prefix) {
      if isCut { watch.events.finish() } else { watch.events.yield(event) }
    }
  }

  private func call<Value: Sendable>(_ body: @escaping (MetadataServer) throws -> Value) async throws -> Value {
    calls += 1
    return try await withUnsafeThrowingContinuation { answer in
      stage.after(isCut ? .seconds(1) : stage.network.microseconds(200...3000)) { [self] in
        let lost = Result<Value, any Error>.failure(MetadataError.storage("no answer"))
        guard !isCut, !stage.network.percent(failures / 2) else { return answer.resume(with: lost) }
        server.requests += 1
        let result = Result { try body(server) }
        let said = stage.network.percent(failures / 2) ? lost : result
        guard stage.network.percent(25) else { return answer.resume(with: said) }
        stage.after(stage.network.microseconds(200...3000)) { answer.resume(with: said) }
      }
    }
  }

  func get(_ key: String) async throws -> MetadataRecord? { try await call { $0.records[key] } }

  func put(_ key: String, _ value: [UInt8], expected: ExpectedVersion, lease: MetadataLease?) async throws
    -> MetadataVersion
  {
    let sentAt = server.revision
    return try await call {
      guard !self.refusesWrites else { throw MetadataError.storage("no answer") }
      $0.lastWriter = self.machine
      guard let lease else { return try $0.change(key, to: value, expected: expected, by: self, sentAt: sentAt) }
      return try $0.change(key, to: value, expected: expected, lease: lease.id)
    }
  }

  func commit(_ transaction: MetadataTransaction) async throws -> [MetadataVersion] {
    let sentAt = server.revision
    return try await call { server in
      guard !self.refusesWrites else { throw MetadataError.storage("no answer") }
      if let (key, version) = transaction.unchanged, server.records[key]?.version != version {
        throw MetadataError.versionMismatch(key: key)
      }
      for write in transaction.writes where !write.expected.allows(server.records[write.key]?.version) {
        throw MetadataError.versionMismatch(key: write.key)
      }
      server.lastWriter = self.machine
      return try transaction.writes.map {
        try server.change($0.key, to: $0.value, expected: $0.expected, by: self, sentAt: sentAt)
      }
    }
  }

  func delete(_ key: String, expected: ExpectedVersion) async throws {
    let sentAt = server.revision
    _ = try await call { try $0.change(key, to: nil, expected: expected, by: self, sentAt: sentAt) }
  }

  func list(prefix: String, after: String?, limit: Int) async throws -> [MetadataRecord] {
    let page = try await call { $0.list(prefix: prefix, after: after, limit: limit) }
    if let action = afterNextPage.take() { try await action() }
    return page
  }

  func keys(prefix: String, after: String?, limit: Int) async throws -> [String] {
    try await list(prefix: prefix, after: after, limit: limit).map(\.key)
  }

  func watch(prefix: String) async throws -> AsyncStream<MetadataEvent> {
    try await call { _ in AsyncStream { self.watches.append((prefix, $0)) } }
  }

  func nextSequence(_ name: String) async throws -> Int64 {
    try await call {
      $0.sequences[name, default: 0] += 1
      return $0.sequences[name, default: 0]
    }
  }

  func raiseSequence(_ name: String, to number: Int64) async throws {
    try await call { $0.sequences[name] = max(number, $0.sequences[name] ?? 0) }
  }

  func grantLease(ttl: Duration) async throws -> MetadataLease {
    let id = try await call { $0.grant(to: self) }
    let lease = MetadataLease(
      id: id, ttl: ttl, revoke: { id in try await self.call { $0.revoke(id) } }, abandon: { _ in })
    renew(lease, id, TimeAmount(ttl), last: stage.now)
    return lease
  }

  private func renew(_ lease: MetadataLease?, _ id: Int64, _ ttl: TimeAmount, last: NIODeadline) {
    stage.after(.nanoseconds(ttl.nanoseconds / 3)) { [self, weak lease] in
      let isHeard = lease != nil && !isCut && !machine.process.isStopped
      guard stage.now - last >= ttl || isHeard && !server.holds(id) else {
        return renew(lease, id, ttl, last: isHeard ? stage.now : last)
      }
      server.revoke(id)
      lease?.markExpired()
    }
  }

  func close() async throws {
    for watch in watches { watch.events.finish() }
  }
}
