import Catalog

/// The namespaces of a transaction. Its topics refuse another region's credential unless that is valid in all of them.
package struct TransactionReach: Codable, Hashable, Sendable {
  /// Every topic is told of every new namespace, so the list must stay short.
  private static let longest: Int = 32

  /// Sorted; nil if there are too many to list.
  private var namespaces: [NamespaceName]?

  package init(_ namespaces: some Collection<NamespaceName>) {
    self.namespaces = namespaces.count > Self.longest ? nil : namespaces.sorted()
  }

  package func isWithin(_ shared: Set<NamespaceName>) -> Bool { namespaces?.allSatisfy(shared.contains) ?? false }

  package mutating func formUnion(_ other: TransactionReach) {
    guard let own = namespaces, let added = other.namespaces else { return namespaces = nil }
    self = TransactionReach(Set(own + added))
  }
}
