import Catalog
import EventLoops
import Failover
import MetadataStore
import Telemetry

/// Marks a planned failover that a broker has begun by itself. If that broker dies, no operator would finish or cancel it.
package struct UnattendedMove: Codable, Sendable {
  /// A failover that began much later is an operator's.
  private static let toleranceMs: Int64 = 60_000

  let target: String
  let epoch: Int
  let atMs: Int64

  /// Whether `home` is in the middle of this move. After a handover has been decided, only the voters end it.
  func isUnfinished(in home: NamespaceHome) -> Bool {
    guard let move = home.transition, move.handoverTerm == nil else { return false }
    return move.to == target && home.epoch == epoch && abs(move.sinceMs - atMs) < Self.toleranceMs
  }

  /// On the elector's broker.
  package static func mark(
    _ namespace: NamespaceName, to target: String, by broker: Broker, during move: () async throws -> Void
  ) async throws {
    broker.elector.note { $0.moving.insert(namespace) }
    defer { broker.elector.note { $0.moving.remove(namespace) } }
    let bytes: [UInt8] = try PolicyJSON.encode(
      UnattendedMove(target: target, epoch: broker.resolver.home(of: namespace).epoch, atMs: WallClock.nowMs()))
    _ = try await broker.context.metadata.update(key(of: namespace)) { _ in bytes }
    var failure: (any Error)?
    do { try await move() } catch { failure = error }
    if broker.resolver.home(of: namespace).transition == nil { await unmark(namespace, broker) }
    if let failure { throw failure }
  }

  /// Cancels a marked move that this broker is not running. On the elector's broker.
  package static func cancelIfAbandoned(in namespace: NamespaceName, by broker: Broker) async throws {
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    guard home.transition != nil, !broker.elector.notes.moving.contains(namespace),
      let record = try await broker.context.metadata.get(key(of: namespace)),
      try PolicyJSON.decode(Self.self, from: record.value, what: "mark of a failover").isUnfinished(in: home)
    else { return }
    _ = try await broker.failover.decide(FailoverDecision(home.cancelling(), basedOn: home), of: namespace)
    await unmark(namespace, broker)
  }

  private static func unmark(_ namespace: NamespaceName, _ broker: Broker) async {
    await broker.logger.attempt("remove the mark of the failover of \(namespace)") {
      _ = try await broker.context.metadata.update(key(of: namespace)) { _ in nil }
    }
  }

  private static func key(of namespace: NamespaceName) -> String { "/failover-moves/\(namespace)" }
}
