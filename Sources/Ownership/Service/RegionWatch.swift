import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// Keeps a ``RegionMap`` up to date, so that a lookup costs the metadata store nothing.
package final class RegionWatch: Sendable {
  package let changes: ChangeSignal
  private let metadata: any MetadataStore
  private let loop: any EventLoop
  private let logger: Logger
  private let state = NIOLockedValueBox((map: RegionMap(), restorations: 0))
  private let follower = NIOLockedValueBox<Task<Void, Never>?>(nil)

  package init(_ metadata: any MetadataStore, on loop: any EventLoop, logger: Logger) {
    (self.metadata, self.loop, self.logger) = (metadata, loop, logger)
    changes = ChangeSignal(on: loop)
  }

  package var map: RegionMap { state.withLockedValue { $0.map } }

  /// Returns when everything was read once.
  package func start() async throws {
    let first = try await watchAndRead()
    let task = Task(on: loop) { [self] in
      var events: AsyncStream<MetadataEvent>? = first
      while !Task.isCancelled {
        await logger.attempt("watch the region's brokers", level: .debug) {
          if let events = events.take() { try await follow(events) } else { try await follow(watchAndRead()) }
        }
        await pauseUnlessCancelled(for: .milliseconds(200))
      }
    }
    follower.withLockedValue { $0 = task }
  }

  package func stop() { follower.withLockedValue { $0.take() }?.cancel() }

  /// Runs `work`, which waits for a broker. Throws ``SessionEnded`` as soon as that broker's session is over, because a
  /// frozen process or a machine without power closes no connection.
  ///
  /// It then cancels `work` and does not wait for it, as `withTimeout` does.
  package func during<Value: Sendable>(
    _ session: BrokerSession.ID, on workLoop: (any EventLoop)? = nil,
    _ work: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    try Task.checkCancellation()
    guard map.has(session) else { throw SessionEnded() }
    let (results, sink) = AsyncThrowingStream<Value, any Error>.makeStream()
    let worker: Task<Void, Never> = Task(on: workLoop ?? loop) {
      do { sink.yield(try await work()) } catch { sink.finish(throwing: error) }
    }
    let watcher: Task<Void, Never> = Task(on: loop) {
      if await self.awaitEnd(of: session) { sink.finish(throwing: SessionEnded()) }
    }
    defer {
      worker.cancel()
      watcher.cancel()
    }
    for try await value in results { return value }
    throw CancellationError()
  }

  /// Returns false if the task is cancelled first.
  private func awaitEnd(of session: BrokerSession.ID) async -> Bool {
    while !Task.isCancelled {
      let seen: Int = changes.count
      guard map.has(session) else { return true }
      await changes.wait(since: seen, until: .now() + .seconds(60))
    }
    return false
  }

  /// Asks the store itself.
  @discardableResult
  func read(_ key: String) async throws -> MetadataRecord? {
    let record = try await metadata.get(key)
    if let record { try apply(key, record, record.version) }
    return record
  }

  /// Afterwards the map has every owner that was assigned before.
  package func readOwners(of namespace: NamespaceName) async throws { try await read(RegionKeys.owners(of: namespace)) }

  /// Afterwards the map has every session that began before and still lasts.
  func readSessions() async throws {
    for record in try await metadata.list(prefix: RegionKeys.sessions) { try apply(record.key, record, record.version) }
  }

  /// Returns false if the key has another version by now. The map knows what it holds either way.
  @discardableResult
  func write(_ key: String, _ value: [UInt8], over version: MetadataVersion?, lease: MetadataLease? = nil) async throws
    -> Bool
  {
    do {
      let new = try await metadata.put(key, value, expected: version.map { .exactly($0) } ?? .absent, lease: lease)
      try apply(key, MetadataRecord(key: key, value: value, version: new), new)
      return true
    } catch MetadataError.versionMismatch {
      return try await read(key)?.value == value
    }
  }

  private func watchAndRead() async throws -> AsyncStream<MetadataEvent> {
    let events = try await metadata.watch(prefix: RegionKeys.leader)
    let restorations = metadata.restorations
    var gone = state.withLockedValue { state in
      if state.restorations != restorations { state = (RegionMap(), restorations) }
      return state.map.versions
    }
    for record in try await metadata.list(prefix: RegionKeys.leader) {
      gone[record.key] = nil
      // One damaged record must not stop the other namespaces.
      await logger.attempt("parse \(record.key)") { try apply(record.key, record, record.version) }
    }
    for (key, version) in gone { try apply(key, nil, version) }
    changes.signal()
    return events
  }

  private func follow(_ events: AsyncStream<MetadataEvent>) async throws {
    for await event in events {
      if event.kind == .delete {
        try apply(event.key, nil, event.version)
      } else if map.versions[event.key].map({ $0 < event.version }) ?? true {
        try await read(event.key)
      }
    }
  }

  func apply(_ key: String, _ record: MetadataRecord?, _ version: MetadataVersion) throws {
    if try state.withLockedValue({ try $0.map.apply(key, record, version: version) }) { changes.signal() }
  }
}
