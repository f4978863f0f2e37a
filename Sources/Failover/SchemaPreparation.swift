import Catalog

/// Asks an active region to send a page of schema histories to the target of a failover that is about to begin.
package struct SchemaPreparation: Codable, Hashable, Sendable {
  package struct Answer: Codable, Hashable, Sendable {
    package var isDone: Bool

    package init(isDone: Bool) { self.isDone = isDone }
  }

  /// The record that the failover begins with.
  package var home: NamespaceHome
  /// Whether to start from the beginning.
  package var isFirst: Bool

  package init(home: NamespaceHome, isFirst: Bool) { (self.home, self.isFirst) = (home, isFirst) }
}
