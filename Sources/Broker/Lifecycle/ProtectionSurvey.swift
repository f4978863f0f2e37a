import Catalog
import EventLoops
import LinkWire

/// Finds the regions that protect a topic, before a deletion that would replicate begins in any of them.
///
/// A region that does not answer stops nothing, because no region may depend on another. If it is protected, it refuses the
/// deletion when that arrives.
struct ProtectionSurvey: Sendable {
  private static let timeout: TimeAmount = .seconds(5)
  /// Shorter, so that one silent region does not hide the answers of the others from the first one.
  private static let forwardingTimeout: TimeAmount = .seconds(3)

  let context: BrokerContext
  let replication: ReplicationAccess
  let linkAdmission: LinkAdmission

  /// - Parameter action: follows "Cannot".
  func requireUnprotected(_ name: TopicName, to action: String) async throws {
    let regions: [String] = try await protectingRegions(of: name, asked: [], within: Self.timeout)
    guard regions.isEmpty else { throw BrokerError.protected(name.namespace, in: regions, action) }
  }

  func receive(_ message: LinkProtectionCheck, from sender: LinkSender) async throws -> LinkProtectionCheckReply {
    let name: TopicName = try await linkAdmission.admittedTopic(message.topic, from: sender)
    var reply: LinkProtectionCheckReply = LinkProtectionCheckReply()
    reply.regions = try await protectingRegions(
      of: name, asked: Set(message.asked + [sender.region]), within: Self.forwardingTimeout)
    return reply
  }

  /// Follows the same destinations as a deletion does.
  private func protectingRegions(of name: TopicName, asked: Set<String>, within limit: TimeAmount) async throws
    -> [String]
  {
    let local: String = context.policies.localCluster
    if try await context.policies.isProtected(name.namespace) { return [local] }
    let next: Set<String> = context.policies.replicationPlan(of: name)?.remoteClusters.subtracting(asked) ?? []
    let message: LinkProtectionCheck = .with {
      ($0.topic, $0.asked) = (name.description, asked.union(next).union([local]).sorted())
    }
    let answers: [[String]] = await next.sorted().concurrentMap {
      await ask($0, message, in: name.namespace, within: limit)
    }
    return Set(answers.joined()).sorted()
  }

  private func ask(
    _ region: String, _ message: LinkProtectionCheck, in namespace: NamespaceName, within limit: TimeAmount
  )
    async -> [String]
  {
    do {
      let reply: LinkProtectionCheckReply? = try await withTimeout(limit, on: context.group.any()) {
        try await replication.routeIfSupported(message, to: region, in: namespace)
      }
      return reply?.regions.prefix(64).map { NamespaceName.isValidPart($0) ? $0 : region } ?? []
    } catch {
      context.logger.info(
        "failed to check the protection of a topic in another region",
        metadata: ["topic": message.topic, "region": region, "reason": "\(error)"])
      return []
    }
  }
}
