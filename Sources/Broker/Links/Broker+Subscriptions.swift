import Catalog
import FoundationEssentials
import LinkWire
import Subscriptions
import Topics

extension Broker {
  /// Twice what a broker sends at most.
  private static let maximumReports: Int = 512

  /// Applies what another region reports of a topic's replicated subscriptions.
  func receive(_ message: LinkSubscriptions, from sender: LinkSender) async throws -> LinkSubscriptionsReply {
    let name = try await admittedTopic(message.topic, from: sender)
    guard message.reports.count <= Self.maximumReports else {
      throw BrokerError.badRequest(
        "Too many subscription reports in one message: \(message.reports.count), expected at most \(Self.maximumReports)"
      )
    }
    if sender.relayedFor != nil {
      let replies: RelayedReports = try await apply(
        RelayedReports(items: message.reports, loadID: message.loadID), to: name, from: sender.region)
      return .with { ($0.replies, $0.loadID) = (replies.items, replies.loadID) }
    }
    let reports: [SubscriptionReport] = try Self.decode(reports: message.reports)
    guard let topic = loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    var reply = LinkSubscriptionsReply()
    reply.replies = try await topic.receive(reports, from: sender.region).map { .init($0.encoded) }
    return reply
  }

  /// Relayed reports have no stream, so they arrive at any broker, and the topic may be unloaded. They never create it.
  func apply(_ relayed: RelayedReports, to name: TopicName, from region: String) async throws -> RelayedReports {
    if let replies: RelayedReports = try await askOwner(of: name, .relayedReports(region: region, reports: relayed)) {
      return replies
    }
    let reports: [SubscriptionReport] = try Self.decode(reports: relayed.items)
    try await requireNoPendingDeletion(of: name, in: region)
    guard let topic = try await storedTopic(name) else {
      let replies: [SubscriptionReply] = reports.map { report in
        if case .deleted = report.content { return .applied(backlogEntries: 0, excluded: [:]) }
        return .refused("the topic does not exist in \(configuration.clusterName) yet")
      }
      return RelayedReports(items: replies.map { Data($0.encoded) }, loadID: 0)
    }
    let loadID: Int64 = await topic.perform { $0.exchange(loadID: relayed.loadID, with: region) }
    return RelayedReports(
      items: try await topic.receive(reports, from: region).map { Data($0.encoded) }, loadID: loadID)
  }

  private static func decode(reports: [Data]) throws -> [SubscriptionReport] {
    do { return try reports.map { try SubscriptionReport(decoding: $0) } } catch {
      throw BrokerError.badRequest("Invalid subscription report: \(error)")
    }
  }

  /// Turns the replication of one subscription on or off in this region, whatever the namespace policy says.
  public func setReplicated(_ isOn: Bool, subscription: String, on name: TopicName) async throws {
    guard name.isPersistent else {
      guard isOn else { return }
      throw BrokerError(.notAllowed, "Subscriptions of non-persistent topics cannot be replicated")
    }
    if try await passOn(.setReplicated(name: subscription, isOn: isOn), for: name) { return }
    try await existingTopic(name).setReplicated(isOn, subscription: subscription)
  }
}
