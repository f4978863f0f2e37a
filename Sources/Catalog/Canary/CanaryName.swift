/// The name of a canary's internal topic.
///
/// Its namespace has no record, so no listing, policy or mesh operation finds the topic. The sender starts a new generation
/// instead of repairing a topic, so a canary has no history that could leave it stuck.
package struct CanaryName: Hashable, Sendable {
  package static let namespace: NamespaceName = NamespaceName(unchecked: "__meridian", "link-canary")

  package let source: String
  package let destination: String
  package let topic: TopicName

  package init(from source: String, to destination: String, generation: UInt64) throws(BrokerError) {
    (self.source, self.destination) = (source, destination)
    topic = try TopicName(
      domain: .persistent, namespace: Self.namespace, localName: "\(source)@\(destination)@\(generation)")
  }

  /// Nil for any other topic.
  package init?(_ topic: TopicName) {
    guard topic.namespace == Self.namespace, topic.isPersistent else { return nil }
    let parts: [String] = topic.localName.split(separator: "@", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 3, parts.allSatisfy(NamespaceName.isValidPart), UInt64(parts[2]) != nil else { return nil }
    (source, destination, self.topic) = (parts[0], parts[1], topic)
  }

  /// Equal for all generations of one link.
  package var link: String { "\(source)@\(destination)" }
}
