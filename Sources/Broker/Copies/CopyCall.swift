import Catalog
import Failover
import FoundationEssentials
import LinkWire

/// The body of a ``LinkCopies``. The names are on the wire: keep them.
enum CopyCall: Codable, Sendable {
  struct Renewal: Codable, Sendable {
    let mark: Lineage.Mark
    /// The caller's mark.
    let seen: Lineage.Mark?
    /// The namespaces that wait for the caller's comparison.
    let urgent: [NamespaceName]
  }

  struct Standing: Codable, Sendable {
    let incarnation: UInt64
    let seen: Lineage.Mark?
    let revision: Int64
    let isRestored: Bool
    let restoredAtMs: Int64?
    let isUrgent: Bool
    /// Whether the receiver keeps or awaits a result of the caller.
    let needsResult: Bool
    /// The topics of that result.
    let listed: [TopicName]
    let isRefilling: Bool
    /// Whether it replicates the namespace to the caller.
    let sendsBack: Bool
    /// Of the broker that answers.
    let uptimeMs: Int64?
  }

  /// The region runs Apache Pulsar or an earlier release.
  struct Unsupported: Error, CustomStringConvertible {
    var description: String { "it runs an earlier release" }
  }

  /// A joined region's answer to `standing` if it lacks the namespace, or does not share it. It does not say which.
  struct Refusal: Error, Codable, CustomStringConvertible {
    let refusingIncarnation: UInt64

    var description: String { "the namespace does not exist there, or is not shared" }
  }

  case restore(news: SharedRestore.News)
  case renew(seen: Lineage.Mark?)
  case standing(seen: Lineage.Mark?)
  case compare(copies: [CopySummary], isThorough: Bool)
  /// Answered with false if the record has changed since that revision.
  case conclude(found: Shortfalls, isWhole: Bool, repaired: [TopicName], revision: Int64)

  /// - Parameter namespace: nil only for `renew`, which needs a direct link.
  func send<Value: Decodable>(to region: String, about namespace: NamespaceName?, from broker: Broker) async throws
    -> Value
  {
    var request = LinkCopies()
    (request.namespace, request.body) = (namespace?.description ?? "", Data(try PolicyJSON.encode(self)))
    let reply: LinkCopies?
    if let namespace {
      reply = try await broker.replication.routeIfSupported(request, to: region, in: namespace)
    } else {
      reply = try await broker.replication.messenger?.request(request, to: region)
    }
    guard let reply else { throw Unsupported() }
    do { return try PolicyJSON.decode(Value.self, from: Array(reply.body), what: "answer of \(region)") } catch {
      guard let refusal = try? PolicyJSON.decode(Refusal.self, from: Array(reply.body), what: "") else { throw error }
      throw refusal
    }
  }

  /// Both regions have checked their lineage when it returns.
  static func standing(of region: String, in namespace: NamespaceName, from broker: Broker) async throws -> Standing {
    let lineage: RegionLineage = broker.context.lineage
    let answer: Standing = try await standing(seen: lineage.mark(of: region)).send(
      to: region, about: namespace, from: broker)
    try await lineage.check(answer.seen, seenBy: region)
    return answer
  }
}
