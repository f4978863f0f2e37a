import Catalog
import LogModel

/// Asks for one page of what a topic stores of some transactions, whatever their outcome.
package struct VoidQuery: Codable, Hashable, Sendable {
  package enum Step: Codable, Hashable, Sendable {
    /// Goes backwards, from the end of the log for nil. No region remembers where a decided transaction began.
    case search(before: Position?)
    case read(from: Position)
  }

  package let topic: TopicName
  package let transactions: [String]
  package let step: Step

  package init(topic: TopicName, transactions: [String], step: Step) {
    (self.topic, self.transactions, self.step) = (topic, transactions, step)
  }
}

/// The answer to a ``VoidQuery``.
package struct VoidPage: Codable, Hashable, Sendable {
  /// The entries with messages, in the order of the log. A search leaves their data empty.
  package var entries: [DivergencePage.Entry] = []
  /// The transactions that begin in this page.
  package var begun: [String] = []
  /// The position for the next step; nil on the last page.
  package var next: Position?

  package init() {}
}
