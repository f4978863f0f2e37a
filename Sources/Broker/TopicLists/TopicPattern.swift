import Bytes
import Catalog
import Topics

/// The pattern of a pattern subscription. As in Pulsar, it ignores a topic's domain and partition suffix.
struct TopicPattern: Sendable {
  /// The regular expression, without the domain.
  let expression: Name
  private let automaton: PatternAutomaton

  init(_ text: String, _ configuration: BrokerConfiguration) throws(UnsupportedPattern) {
    guard configuration.enableBrokerSideSubscriptionPatternEvaluation else {
      throw UnsupportedPattern(reason: "enableBrokerSideSubscriptionPatternEvaluation is false")
    }
    let limit: Int = configuration.subscriptionPatternMaxLength
    // Anything that is cut off here makes the pattern too long anyway.
    var bytes: [UInt8] = Array(text.utf8.prefix(limit + 32))
    func range(of part: String) -> Range<Int>? {
      bytes.indices.first { bytes[$0...].starts(with: part.utf8) }.map { $0..<$0 + part.utf8.count }
    }
    if let domain: Range<Int> = range(of: "non-persistent://") ?? range(of: "persistent://") {
      bytes.removeSubrange(domain)
    }
    guard bytes.count <= limit else {
      throw UnsupportedPattern(reason: "the pattern is longer than subscriptionPatternMaxLength (\(limit))")
    }
    guard range(of: "://") == nil else {
      throw UnsupportedPattern(reason: "the pattern has an unknown domain, or more than one")
    }
    expression = Name(String(decoding: bytes, as: UTF8.self))
    automaton = try PatternAutomaton(expression.text)
  }

  /// No pattern matches a system topic.
  func matches(_ topic: TopicName) -> Bool {
    automaton.matches("\(topic.namespace)/\(topic.partitionedTopic.localName)") && !topic.isSystemTopic
  }
}
