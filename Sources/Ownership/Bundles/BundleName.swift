import Catalog

/// One bundle of one namespace: `demo/orders/0x00000000_0x40000000`.
package struct BundleName: Hashable, Sendable, CustomStringConvertible {
  package let namespace: NamespaceName
  package let range: HashRange

  package init(_ namespace: NamespaceName, _ range: HashRange) { (self.namespace, self.range) = (namespace, range) }

  package var description: String { "\(namespace)/\(range)" }

  package func contains(_ topic: TopicName) -> Bool { topic.namespace == namespace && range.contains(topic.bundleHash) }
}
