import Access
import Catalog
import LinkWire
import Statistics
import Topics

extension Broker {
  /// Stores the gaps that another region reports. They are durable when it returns.
  func receive(_ message: LinkGaps, from sender: LinkSender) async throws -> LinkDone {
    let name = try await admittedTopic(message.topic, from: sender)
    guard message.gaps.count <= ReplicationGaps.maximumRecords else {
      throw BrokerError.badRequest(
        "Too many gaps in one message: \(message.gaps.count), expected at most \(ReplicationGaps.maximumRecords)")
    }
    let gaps = message.gaps.map {
      var gap: ReplicationGap = ReplicationGap(
        fromLedgerId: $0.fromLedgerID, fromEntryId: $0.fromEntryID, throughLedgerId: $0.throughLedgerID,
        throughEntryId: $0.throughEntryID, recordedAtMs: $0.recordedAtMs, reason: .init(rawValue: $0.reason))
      if $0.byBacklogLimit { gap.byBacklogLimit = true }
      return gap
    }
    guard let topic = loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    try await topic.recordGaps(gaps, from: sender.region)
    return LinkDone()
  }

  /// The topic that a link message names. Throws unless the sender may replicate to it.
  func admittedTopic(_ text: String, from sender: LinkSender) async throws -> TopicName {
    let name = try TopicName(text)
    try configuration.doorkeeper.require(Permission(.replicate, name), of: sender.principal, by: policies)
    guard name.isPersistent else { throw BrokerError.badRequest("Topic \(name) is not persistent") }
    try await requireAccepted(sender.region, of: name, broughtBy: sender.principal)
    return name
  }
}
