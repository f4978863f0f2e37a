import EventLoops
import Synchronization

/// The version numbers that this broker has read, for code that cannot wait for the metadata store. Thread-safe.
///
/// A topic is identified by ``SchemaRegistry/prefix(_:)``.
package final class SchemaIndex: Sendable {
  package enum Status: Equatable, Sendable {
    case unknown, unique
    /// Another region uses the number for another schema.
    case ambiguous(alias: Int64)
  }

  private let topics: NIOLockedValueBox<[String: [Int64: Status]]> = NIOLockedValueBox([:])
  private let foundAliases: Atomic<Bool> = Atomic(false)

  /// False as long as no topic needs translation. It takes no lock.
  package var hasAliases: Bool { foundAliases.load(ordering: .acquiring) }

  /// Nil if the topic's versions have not been read.
  package func status(of version: Int64, in topic: String) -> Status? {
    topics.withLockedValue { $0[topic].map { $0[version] ?? .unknown } }
  }

  /// What clients are shown instead of each ambiguous number.
  package func aliases(in topic: String) -> [Int64: Int64] {
    (topics.withLockedValue { $0[topic] } ?? [:]).compactMapValues { status -> Int64? in
      guard case .ambiguous(let alias) = status else { return nil }
      return alias
    }
  }

  var all: [String] { topics.withLockedValue { $0.keys.sorted() } }

  func versions(in topic: String) -> [Int64]? { topics.withLockedValue { $0[topic].map { Array($0.keys) } } }

  /// Nothing is taken back, because a version may have been added since the set was read.
  func note(_ set: SchemaSet, in topic: String) {
    var found: [Int64: Status] = [:]
    for record in set.numbered + set.aliases where !record.isDeleted {
      let shown: Int64 = set.shown(record).version
      found[record.version] = shown == record.version ? .unique : .ambiguous(alias: shown)
    }
    topics.withLockedValue { $0[topic, default: [:]].merge(found) { old, new in new == .unique ? old : new } }
    if !set.aliases.isEmpty { foundAliases.store(true, ordering: .releasing) }
  }

  func forget(_ version: Int64, in topic: String) {
    topics.withLockedValue { all in
      all[topic] = all[topic]?.filter { $0.key != version }.mapValues {
        $0 == .ambiguous(alias: version) ? .unique : $0
      }
      if all[topic]?.isEmpty == true { all[topic] = nil }
    }
  }

  func forget(_ topic: String) { topics.withLockedValue { $0[topic] = nil } }
}
