/// What some topics ask of a broker. Rates count both directions.
package struct Traffic: Codable, Equatable, Sendable {
  package var topics: Int
  /// Producers and consumers.
  package var sessions: Int
  package var messagesPerSecond: Int
  package var bytesPerSecond: Int

  package init(topics: Int = 0, sessions: Int = 0, messagesPerSecond: Int = 0, bytesPerSecond: Int = 0) {
    self.topics = topics
    self.sessions = sessions
    self.messagesPerSecond = messagesPerSecond
    self.bytesPerSecond = bytesPerSecond
  }

  package init(sum parts: some Sequence<Traffic>) { self = parts.reduce(into: Traffic(), +=) }

  package static func += (sum: inout Traffic, part: Traffic) {
    sum.topics += part.topics
    sum.sessions += part.sessions
    sum.messagesPerSecond += part.messagesPerSecond
    sum.bytesPerSecond += part.bytesPerSecond
  }

  /// A limit of 0 is none.
  func exceeds(_ limit: Traffic) -> Bool {
    [\Traffic.topics, \.sessions, \.messagesPerSecond, \.bytesPerSecond].contains {
      limit[keyPath: $0] > 0 && self[keyPath: $0] > limit[keyPath: $0]
    }
  }

  /// A kibibyte costs a broker about as much as a message.
  var work: Double { Double(messagesPerSecond) + Double(bytesPerSecond) / 1024 }
}
