/// The answers of all brokers of a region to one request.
package struct BrokerReports<Item: Codable & Sendable>: Codable, Sendable {
  package struct Answer: Codable, Sendable {
    package var broker: String
    /// Absent if the broker did not answer.
    package var items: [Item]?
    package var problem: String?

    package init(broker: String, items: [Item]?, problem: String? = nil) {
      (self.broker, self.items, self.problem) = (broker, items, problem)
    }
  }

  package var region: String
  package var brokers: [Answer]
  /// Why the region did not answer.
  package var problem: String?

  package init(region: String, brokers: [Answer], problem: String? = nil) {
    (self.region, self.brokers, self.problem) = (region, brokers, problem)
  }

  var unknown: [UnknownSource] {
    if let problem { return [UnknownSource(region: region, broker: nil, reason: problem)] }
    return brokers.filter { $0.items == nil }.map {
      UnknownSource(region: region, broker: $0.broker, reason: $0.problem ?? "no answer")
    }
  }
}

/// A region or broker that did not answer.
package struct UnknownSource: Codable, Sendable, Equatable, CustomStringConvertible {
  package var region: String
  package var broker: String?
  package var reason: String

  package var description: String { "Unknown: \(broker.map { "broker \($0) of " } ?? "")region \(region): \(reason)" }
}
