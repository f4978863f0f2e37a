/// How fast a namespace fills the bookies of a region.
package struct StorageUsage: Codable, Hashable, Sendable {
  /// Published here or replicated from other regions, before the bookies' replicas are counted.
  package var bytesPerSecond: Double = 0
  package var storedBytes: Int64 = 0
  /// The write quorum of the namespace.
  package var replicas: Int = 1
  /// Of all bookies together; nil if one does not report it.
  package var freeDiskBytes: Int64?
  /// The brokers that did not answer, whose topics are not counted.
  package var missingBrokers: [String] = []

  package init() {}
}
