import Catalog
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
    let reports: [SubscriptionReport]
    do { reports = try message.reports.map { try SubscriptionReport(decoding: $0) } } catch {
      throw BrokerError.badRequest("Invalid subscription report: \(error)")
    }
    guard let topic = loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    var reply = LinkSubscriptionsReply()
    reply.replies = try await topic.receive(reports, from: sender.region).map { .init($0.encoded) }
    return reply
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
