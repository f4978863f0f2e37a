import Catalog
import MetadataStore
import TopicLog

/// The topics of one page: those whose encoded names are greater than `after`, and at most `through`.
///
/// A page's key holds `after`, and the next key holds `through`, so any set of keys divides a namespace without gaps.
package struct IdlePageRange: Equatable, Sendable {
  package static let root: String = "/idle-pages/"

  let namespace: NamespaceName
  var after: String
  var through: String?

  var key: String { Self.prefix(of: namespace) + after }

  static func prefix(of namespace: NamespaceName) -> String { "\(root)\(namespace)/@" }

  /// The ranges of these sorted keys. The first one begins before all names, even if it has no page.
  static func all(in namespace: NamespaceName, keys: [String]) -> [IdlePageRange] {
    let skipped: Int = prefix(of: namespace).utf8.count
    let ends: [String] = keys.map { String(decoding: $0.utf8.dropFirst(skipped), as: UTF8.self) }.filter { !$0.isEmpty }
    return zip([""] + ends, ends.map(Optional.some) + [nil]).map {
      IdlePageRange(namespace: namespace, after: $0, through: $1)
    }
  }

  /// The range of an encoded name, among ``all(in:keys:)``.
  static func find(_ name: String, in ranges: [IdlePageRange]) -> IdlePageRange {
    var (low, high): (Int, Int) = (0, ranges.count)
    while high - low > 1 {
      let middle: Int = (low + high) / 2
      if ranges[middle].after.utf8.lexicographicallyPrecedes(name.utf8) { low = middle } else { high = middle }
    }
    return ranges[low]
  }

  func readTopics(pageSize: Int, from metadata: any MetadataStore) async throws -> StoredLogRun {
    try await StoredLogRun(
      in: "\(namespace)/persistent/", after: after, through: through, size: pageSize, from: metadata)
  }

  func topic(of log: StoredLogRun.Log) -> TopicName? {
    let local: String? = log.name.utf8.contains(UInt8(ascii: "%")) ? TopicName.decodeLocalName(log.name) : log.name
    // A key that is not a valid name is not a topic.
    return local.flatMap { try? TopicName(domain: .persistent, namespace: namespace, localName: $0) }
  }
}
