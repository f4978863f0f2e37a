/// A producer that keeps sending an entry which is rejected, so that none of its later ones is stored.
package struct StuckProducer: Codable, Hashable, Sendable {
  private static let maximumCount: Int = 20

  package let topic: String
  package let producer: String
  package let reason: String

  package init(topic: String, producer: String, reason: String) {
    (self.topic, self.producer, self.reason) = (topic, String(producer.prefix(200)), reason)
  }

  /// Those that a region reports; nil if there are none.
  package static func first(of all: [StuckProducer]) -> [StuckProducer]? {
    all.isEmpty ? nil : Array(all.sorted { ($0.topic, $0.producer) < ($1.topic, $1.producer) }.prefix(maximumCount))
  }
}
