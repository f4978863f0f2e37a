import Catalog
import Election
import EventLoops
import Failover
import MetadataStore

/// The options of a manual failover. The target stores them before its election, so that whichever broker leads finds them.
struct TakeoverOptions: Codable, Sendable {
  /// A command that was interrupted must not leave its options for long.
  private static let lifetimeMs: Int64 = 300_000

  let holds: Bool
  let acceptsLoss: Bool
  let address: BrokerAddress?
  let messageIds: MessageIDChoice?
  /// The mandate's term when the order was given.
  private let term: Term
  private let untilMs: Int64

  /// Throws if the region could not be activated at the order's address.
  init(_ order: AutoFailoverOrder, in region: String, during term: Term) throws {
    if let address = order.address { try NamespaceHome().activating(region, at: address, nowMs: 0).validate() }
    (holds, acceptsLoss, address) = (order.holds == true, order.acceptsLoss == true, order.address)
    messageIds = order.messageIds
    untilMs = WallClock.nowMs() + Self.lifetimeMs
    self.term = term
  }

  /// Whether the operator meant this takeover: it was under way at the order, or an order has caused it since.
  func apply(to mandate: NamespaceMandate) -> Bool {
    guard let cause = mandate.takeover?.cause, mandate.version.term >= term else { return false }
    switch cause {
    case .planned, .operatorOrder, .operatorAcceptsLoss: return true
    case .silence, .sickness, .reelection: return mandate.version.term == term
    }
  }

  static func read(of namespace: NamespaceName, in context: BrokerContext) async throws -> TakeoverOptions? {
    guard let record = try await context.metadata.get(key(of: namespace)),
      let options = try? PolicyJSON.decode(Self.self, from: record.value, what: "options of a failover")
    else { return nil }
    return WallClock.nowMs() < options.untilMs ? options : nil
  }

  func store(of namespace: NamespaceName, in context: BrokerContext) async throws {
    let bytes: [UInt8] = try PolicyJSON.encode(self)
    _ = try await context.metadata.update(Self.key(of: namespace)) { _ in bytes }
  }

  static func remove(of namespace: NamespaceName, in context: BrokerContext) async throws {
    _ = try await context.metadata.update(key(of: namespace)) { _ in nil }
  }

  private static func key(of namespace: NamespaceName) -> String { "/failover-options/\(namespace)" }
}
