import Catalog
import EventLoops
import MetadataStore
import Telemetry

/// This broker's sessions, one after the other.
///
/// The rule: a lease counts from the moment at which its last renewal was sent, and the store counts from its arrival. So a session
/// ends here before it ends there, and before another broker may take what it owns.
final class Membership: Sendable {
  struct Term: Sendable {
    var session: BrokerSession
    let lease: MetadataLease
    let restorations: Int
  }

  let name: String
  let timeout: Duration
  private let process = Membership.newID()
  private let metadata: any MetadataStore
  private let watch: RegionWatch
  private let logger: Logger
  private let state = NIOLockedValueBox<Term?>(nil)
  /// How many of the store's restorations this broker has recorded in a ``RestoreMark``.
  private let marked: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

  init(name: String, timeout: Duration, metadata: any MetadataStore, watch: RegionWatch, logger: Logger) {
    (self.name, self.timeout, self.metadata, self.watch, self.logger) = (name, timeout, metadata, watch, logger)
  }

  private static func newID() -> String { String(Chance.number(in: 1...UInt64(1) << 41), radix: 36) }

  private var key: String { RegionKeys.sessions + name }

  /// Nil unless the session is certain to last at this moment.
  var term: Term? { state.withLockedValue { $0 }.flatMap { $0.lease.isExpired ? nil : $0 } }

  /// Ends a session that is over, begins one if there is none, and takes the lead if nobody has it.
  func renew(_ listeners: BrokerListeners, _ host: any TopicHost) async throws {
    if let old = state.withLockedValue({ $0 }), isOver(old) {
      logger.warning("broker session expired; releasing all topics and starting a new session")
      state.withLockedValue { $0 = nil }
      host.dismissClients()
      await host.close(host.presentTopics)
      host.forgetForeignTopics()
      await old.lease.release()
    }
    if state.withLockedValue({ $0 == nil }), watch.map.soleBroker == nil { try await begin(listeners, host) }
    let map = watch.map
    guard let term, map.leader == nil, map.leadership.map({ $0.process == process }) ?? true else { return }
    let leader = RegionMap.Leader(broker: name, process: process, session: term.session.id)
    try await watch.write(
      RegionKeys.leader, PolicyJSON.encode(leader), over: map.leadership == nil ? nil : map.versions[RegionKeys.leader],
      lease: term.lease)
  }

  /// From now on nobody sends bundles here.
  func announceLeaving() async throws {
    guard var term else { return }
    term.session.isLeaving = true
    try await watch.write(key, PolicyJSON.encode(term.session), over: watch.map.versions[key], lease: term.lease)
  }

  func end() async { await state.withLockedValue { $0.take() }?.lease.release() }

  private func isOver(_ term: Term) -> Bool {
    let map = watch.map
    return term.lease.isExpired || map.sessions[term.session.id] == nil || map.soleBroker != nil
      || metadata.restorations != term.restorations
  }

  /// Does nothing while another process has a session under this name.
  private func begin(_ listeners: BrokerListeners, _ host: any TopicHost) async throws {
    let restorations = metadata.restorations
    if marked.withLockedValue({ $0 }) != restorations {
      try await RestoreMark.renew(in: metadata)
      marked.withLockedValue { $0 = restorations }
    }
    let present = try await watch.read(key)
    if let other: BrokerSession = try present?.decoded(), other.process != process { return }
    let session = BrokerSession(
      id: Self.newID(), broker: name, process: process, listeners: listeners, hasTransactions: true)
    let lease = try await metadata.grantLease(ttl: timeout)
    guard try await watch.write(key, PolicyJSON.encode(session), over: present?.version, lease: lease) else { return }
    state.withLockedValue { $0 = Term(session: session, lease: lease, restorations: restorations) }
    // At once: whoever renews may be waiting for the metadata store.
    lease.onExpired { [weak self] in
      if self?.term == nil { host.dismissClients() }
      self?.watch.changes.signal()
    }
    logger.info("broker joined the region", metadata: ["session": session.id])
    watch.changes.signal()
  }
}
