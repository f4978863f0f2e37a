import Catalog

/// The living regions that send to the target of a refill. Decides which origins they restore. A value without I/O.
struct RefillSenders: Sendable {
  /// The current incarnation of each sender.
  var incarnations: [String: String] = [:]
  /// The failover epoch in each sender whose streams take turns.
  var epochs: [String: Int] = [:]
  /// For each source, the senders whose current incarnation it cannot learn.
  var unidentified: [String: Set<String>] = [:]
  /// For each sender, the topics in which it is known to lack messages that the target has.
  var lacking: [String: [TopicName]] = [:]

  func contains(_ region: String) -> Bool { incarnations[region] != nil }

  /// Whether the origin is an earlier incarnation of a sender.
  func isReplaced(_ origin: RefillTopic.Origin) -> Bool {
    !origin.isPulsar && contains(origin.region) && incarnations[origin.region] != origin.incarnation
  }

  /// Why the target would not get the origin's messages up to its position; nil if it would.
  func obstacle(to origin: RefillTopic.Origin, in topic: RefillPlan.Copies, _ order: RefillOrder) -> String? {
    let name: String = origin.region
    guard !origin.isPulsar else { return "messages from Apache Pulsar are not restored" }
    guard order.isHistory(of: name) || isReplaced(origin) else {
      guard contains(name) else {
        return "\(name) is not part of the refill (use --from \(name), or --lost \(name) if it is permanently lost)"
      }
      return topic.sources[name]?.destinations.contains(order.region) == true
        ? nil : "\(name) no longer replicates the topic to \(order.region)"
    }
    let holders: [String] = order.sources.filter { source in
      guard let copy = topic.sources[source], !copy.excludesTarget || name == order.region else { return false }
      return copy.watermarks.contains { $0.includes(origin) }
    }
    guard let holder = holders.first else { return "no source can send all of them" }
    guard holders.allSatisfy({ unidentified[$0]?.contains(name) == true }) else { return nil }
    return "\(holder) needs a working link to \(name) to learn that \(name) was rebuilt"
  }
}

extension RefillTopic.Origin {
  var isPulsar: Bool { incarnation == "0" }

  func includes(_ other: Self) -> Bool {
    (region, incarnation) == (other.region, other.incarnation) && position >= other.position
  }
}
