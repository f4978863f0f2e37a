import Catalog
import EventLoops
import MetadataStore
import Ownership
import Telemetry

/// The key whose holder runs the region's elector. Thread-safe.
///
/// It has a short lease of its own, because a broker's session may last longer than the voters' promises: a lost broker
/// would then look like a lost region. Brokers compete for it only while the region has votes, or has just been asked.
package final class ElectorSeat: Sendable {
  package static let key: String = "/failover-elector"
  /// etcd grants at least 2 s, and ends a lease up to 0.5 s late. The successor then has half of the 8 s lease left.
  static let timeToLive: Duration = .seconds(3)
  /// The key is polled, because a watch on a frozen etcd member stays silent for longer than a lease.
  private static let interval: TimeAmount = .milliseconds(250)
  /// Longer than any request to the elector.
  private static let linger: TimeAmount = .seconds(35)

  private struct Tenure {
    var lease: MetadataLease
    var version: MetadataVersion
  }

  private struct State {
    var tenure: Tenure?
    var holder: BrokerSession?
    var hasVotes: Bool = false
    var wantedUntil: NIODeadline = .distantPast
    var keeper: Task<Void, Never>?
    var isClosed: Bool = false
  }

  private let metadata: any MetadataStore
  private let session: @Sendable () -> BrokerSession?
  private let loop: any EventLoop
  private let logger: Logger
  private let turn: ConcurrencyLimit = ConcurrencyLimit(1)
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// - Parameter session: this broker's present session, without which the others cannot call it.
  init(
    in metadata: any MetadataStore, on loop: any EventLoop, logger: Logger,
    session: @escaping @Sendable () -> BrokerSession?
  ) {
    (self.metadata, self.loop, self.logger, self.session) = (metadata, loop, logger, session)
  }

  /// Tells whether the present tenure still lasts; nil if this broker does not hold the seat.
  var tenure: (@Sendable () -> Bool)? {
    guard let lease = state.withLockedValue({ $0.tenure?.lease }), !lease.isExpired else { return nil }
    return { [self] in state.withLockedValue { $0.tenure?.lease === lease } && !lease.isExpired }
  }

  func compete(_ hasVotes: Bool) { want { $0.hasVotes = hasVotes } }

  /// The broker that holds the seat; nil for this one, which takes the seat if it is free.
  func otherHolder() async throws -> BrokerSession? {
    want { $0.wantedUntil = .now() + Self.linger }
    if tenure != nil { return nil }
    if let known = knownOther { return known }
    try await withTimeout(TimeAmount(Self.timeToLive), on: loop) { [self] in try await settle() }
    if tenure != nil { return nil }
    guard let found = knownOther else {
      throw BrokerError.notReady("No broker runs the region's elector at the moment")
    }
    return found
  }

  /// Gives the seat up, so that the next broker need not wait for its lease to end.
  func close() async {
    state.withLockedValue { state in
      state.isClosed = true
      return state.keeper.take()
    }?.cancel()
    // A seat that cannot be given up ends with its lease.
    try? await withTimeout(.seconds(1), on: loop) { [self] in await vacate() }
  }

  private var knownOther: BrokerSession? {
    let own: BrokerSession.ID? = session()?.id
    return state.withLockedValue { $0.holder?.id == own ? nil : $0.holder }
  }

  private func want(_ change: (inout State) -> Void) {
    state.withLockedValue { state in
      change(&state)
      guard state.keeper == nil, Self.isWanted(state) else { return }
      state.keeper = Task(on: loop) { await self.keep() }
    }
  }

  private static func isWanted(_ state: State) -> Bool {
    !state.isClosed && (state.hasVotes || .now() < state.wantedUntil)
  }

  private func keep() async {
    while state.withLockedValue({ Self.isWanted($0) }) {
      await logger.attempt("take the elector's seat", level: .debug) { try await settle() }
      await pauseUnlessCancelled(for: .nanoseconds(Self.interval.nanoseconds))
    }
    await vacate()
    want { ($0.keeper, $0.holder) = (nil, nil) }
  }

  /// The tenure ends before the key does.
  private func vacate() async { await state.withLockedValue { $0.tenure.take() }?.lease.release() }

  /// Learns who holds the seat, and takes it if nobody does.
  private func settle() async throws {
    try await turn.withSlot { [self] in
      let own: BrokerSession? = session()
      if tenure != nil {
        if state.withLockedValue({ $0.holder?.id }) == own?.id { return }
        await vacate()
      }
      var record: MetadataRecord? = try await metadata.get(Self.key)
      // etcd extends all leases when its leader changes, so the key can outlast the tenure.
      let isFree: Bool = record == nil || record?.version == state.withLockedValue { $0.tenure?.version }
      if isFree, let own {
        if try await take(as: own, over: record?.version) { return }
        record = try await metadata.get(Self.key)
      }
      let holder: BrokerSession? = try record.map {
        try PolicyJSON.decode(BrokerSession.self, from: $0.value, what: "record at \(Self.key)")
      }
      state.withLockedValue { $0.holder = holder }
    }
  }

  private func take(as own: BrokerSession, over version: MetadataVersion?) async throws -> Bool {
    guard state.withLockedValue({ Self.isWanted($0) }) else { return false }
    let lease: MetadataLease = try await metadata.grantLease(ttl: Self.timeToLive)
    do {
      let taken: MetadataVersion = try await metadata.put(
        Self.key, PolicyJSON.encode(own), expected: version.map { .exactly($0) } ?? .absent, lease: lease)
      state.withLockedValue { ($0.tenure, $0.holder) = (Tenure(lease: lease, version: taken), own) }
    } catch {
      await lease.release()
      if case MetadataError.versionMismatch = error { return false }
      throw error
    }
    if !state.withLockedValue({ Self.isWanted($0) }) { await vacate() }
    return true
  }
}
