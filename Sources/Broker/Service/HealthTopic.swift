import Topics
import Catalog
import Bytes
import EventLoops
import PulsarWire
import TopicLog

/// Whether messages can be stored and read: one is, in a log of its own that no client sees.
///
/// The log has no cursor, so that a message is read from the bookies, and goes with its ledger. One question at a time.
final class HealthTopic: Sendable {
  /// No topic of a namespace is stored under such a name.
  private let name: String

  private let loader: TopicLoader
  private let loop: any EventLoop
  private let state = NIOLockedValueBox<(log: TopicLog?, isClosed: Bool)>((nil, false))

  /// - Parameter broker: one of several, which must not take the log from each other.
  init(of broker: String?, loader: TopicLoader, on loop: any EventLoop) {
    name = broker.map { "healthcheck-\($0)" } ?? "healthcheck"
    self.loader = loader
    self.loop = loop
  }

  /// Stores a message and reads it. Throws what either failed with.
  func check() async throws {
    let log = try await open()
    let nowMs = WallClock.nowMs()
    var header = ByteBuffer()
    BrokerEntryMetadataView(brokerTimestampMs: nowMs).encode(into: &header)
    let payload = ByteBuffer(string: "\(nowMs)")
    var body = ByteBuffer()
    EntryEncoder.encode(
      MessageMetadata(producerName: name, sequenceID: UInt64(nowMs), publishTimeMs: nowMs), payload: payload,
      into: &body)
    body.writeImmutableBuffer(payload)
    do {
      let position = try await Self.append(header, body, to: log)
      guard let entry = try await Self.read(position, of: log) else {
        throw BrokerError(.persistence, "the test message written at \(position) was not found")
      }
      header.writeImmutableBuffer(body)
      guard entry.payload == header else {
        throw BrokerError(.persistence, "the test message read at \(position) differs from the one written")
      }
    } catch let error as TopicLogError {
      switch error {
      case .fenced, .closed, .deleted, .terminated, .appendUndecided, .invariantViolated:
        state.withLockedValue { $0.log = nil }
      default: break
      }
      throw error
    }
  }

  func close() async {
    let log = state.withLockedValue { state in
      state.isClosed = true
      return state.log.take()
    }
    // The next check recovers a log that is left open.
    try? await log?.close()
  }

  private func open() async throws -> TopicLog {
    if let log = state.withLockedValue({ $0.log }) { return log }
    var configuration = TopicLoader.logConfiguration(
      EffectivePolicies(configuration: loader.configuration, namespace: NamespacePolicies(), topic: TopicPolicies()))
    configuration.retentionTime = .zero
    configuration.retentionSize = 0
    let log = try await TopicLog.open(
      name: name, ledgers: loader.ledgers, metadata: loader.metadata, configuration: configuration,
      cache: loader.cache, on: loop, logger: loader.logger)
    let isClosed = state.withLockedValue { state in
      if !state.isClosed { state.log = log }
      return state.isClosed
    }
    if isClosed {
      // The next check recovers a log that is left open.
      try? await log.close()
      throw BrokerError.notReady("The broker is shutting down")
    }
    return log
  }

  private static func append(_ header: ByteBuffer, _ body: ByteBuffer, to log: TopicLog) async throws -> Position {
    try await log.eventLoop.flatSubmit {
      let promise = log.eventLoop.makePromise(of: Position.self)
      log.append(header, body) { promise.completeWith($0.mapError { $0 as any Error }) }
      return promise.futureResult
    }.get()
  }

  private static func read(_ position: Position, of log: TopicLog) async throws -> LogEntry? {
    try await log.eventLoop.flatSubmit {
      let promise = log.eventLoop.makePromise(of: LogEntries.self)
      log.read(from: position, maxEntries: 1, maxBytes: .max) {
        promise.completeWith($0.mapError { $0 as any Error })
      }
      return promise.futureResult
    }.get().first
  }
}
