import Catalog
import EventLoops
import PulsarWire

/// Decides when a connection's coordinator requests stop waiting for an active region that this region cannot reach.
///
/// A region always serves some namespace, so it cannot refuse all clients. It judges each by the namespaces that it uses.
struct CoordinatorWaits: Sendable {
  /// What this region can do for the transactions of a namespace.
  enum Reach: Sendable {
    case local
    /// The active region is reachable, or a failover is in progress.
    case remote
    /// The link to the active region is down. An election or that region's restart may still let a commit succeed.
    case interrupted
    /// No election can help this region.
    case cutOff

    var isBlocked: Bool { self == .interrupted || self == .cutOff }
  }

  struct Request: Sendable {
    let command: TransactionCommand
    let requestID: UInt64
    let namespace: NamespaceName
    let since: NIODeadline
  }

  /// Lets a link reconnect after the restart of one broker.
  static let grace: TimeAmount = .seconds(2)
  /// By then, the second standby has stood for election too.
  static let electionWait: TimeAmount = .seconds(14)
  /// Limited, because the client's URL may list no other region.
  static let connectRefusals: Int = 3
  private static let memory: TimeAmount = .seconds(30)
  private static let capacity: Int = 1024

  var isReviewScheduled: Bool = false
  private var waiting: [UInt64: Request] = [:]
  private var lastTicket: UInt64 = 0
  /// One namespace is enough, because all of a transaction's are written in the same region.
  private var namespaces: [TransactionID: NamespaceName] = [:]
  private var lastUses: [NamespaceName: NIODeadline] = [:]
  private var lastFailure: NIODeadline?
  /// By coordinator.
  private var refusals: [UInt64: (namespace: NamespaceName, left: Int)] = [:]

  var isEmpty: Bool { waiting.isEmpty }

  /// Returns a ticket for ``end(_:)``, or nil if the request's namespace is unknown.
  mutating func begin(
    _ command: TransactionCommand, requestID: UInt64, adding added: NamespaceName?, at now: NIODeadline
  ) -> UInt64? {
    if let added {
      // Clients abandon transactions. The end of a forgotten one only waits longer.
      if namespaces.count >= Self.capacity { namespaces = [:] }
      if lastUses.count >= Self.capacity { lastUses = [:] }
      namespaces[command.id] = added
    }
    guard let namespace = namespaces[command.id] else { return nil }
    lastUses[namespace] = now
    lastTicket += 1
    waiting[lastTicket] = Request(command: command, requestID: requestID, namespace: namespace, since: now)
    return lastTicket
  }

  /// False if the request has already failed, and needs no response.
  mutating func end(_ ticket: UInt64) -> Bool {
    guard let request = waiting.removeValue(forKey: ticket) else { return false }
    if case .end(let id, _) = request.command { namespaces[id] = nil }
    return true
  }

  /// Removes the requests that must fail. The client should not move if that would break its transactions here.
  mutating func review(at now: NIODeadline, reach: (NamespaceName) -> Reach) -> (failed: [Request], moves: Bool) {
    let hasJustFailed: Bool = lastFailure.map { now - $0 < Self.memory } ?? false
    var failed: [Request] = []
    for (ticket, request) in waiting.sorted(by: { $0.key < $1.key }) {
      let waited: TimeAmount = now - request.since
      guard hasJustFailed || waited >= Self.grace else { continue }
      let state: Reach = reach(request.namespace)
      guard state.isBlocked else { continue }
      // Only a commit gains by waiting: after an election, nothing can be added to a transaction.
      if case .end(_, true) = request.command, state == .interrupted, waited < Self.electionWait { continue }
      waiting[ticket] = nil
      failed.append(request)
    }
    guard !failed.isEmpty else { return ([], false) }
    lastFailure = now
    if lastUses.contains(where: { now - $0.value < Self.memory && reach($0.key) == .local }) { return (failed, false) }
    for request in failed { refusals[request.command.id.coordinator] = (request.namespace, Self.connectRefusals) }
    return (failed, true)
  }

  /// The blocked namespace, if a client that should move has come back. All its lookups share one rotation of its hosts,
  /// so the next host can be this one again.
  mutating func refuseConnect(to coordinator: UInt64, reach: (NamespaceName) -> Reach) -> NamespaceName? {
    guard let refusal = refusals.removeValue(forKey: coordinator), reach(refusal.namespace).isBlocked else {
      return nil
    }
    if refusal.left > 1 { refusals[coordinator] = (refusal.namespace, refusal.left - 1) }
    return refusal.namespace
  }
}
