import Catalog

/// The schema versions of one topic in one region.
package struct SchemaSummary: Codable, Hashable, Sendable {
  package struct Version: Codable, Hashable, Sendable {
    let version: Int64
    /// Empty for the mark of a deletion.
    let digest: String

    package init(_ version: Int64, digest: String) { (self.version, self.digest) = (version, digest) }
  }

  package let topic: TopicName
  /// A number appears once for each of its known meanings.
  package var versions: [Version] = []
  /// The numbers that clients see as aliases.
  package var translated: [Int64] = []
  /// A forced deletion removed the versions up to this one.
  package var removedThrough: Int64?
  /// The regions that the topic is replicated to.
  package var destinations: [String] = []

  package init(topic: TopicName) { self.topic = topic }
}

/// How a region's schemas of one topic differ from those that are replicated to it.
package struct SchemaDifference: Encodable, Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, Encodable, CaseIterable, Sendable {
    case missing
    /// The region uses these numbers for other schemas, and cannot translate them.
    case conflicting
    /// The numbers have several meanings, which clients see under aliases.
    case translated
    /// The region's release does not report its schemas.
    case unknown
  }

  package let topic: TopicName
  package let region: String
  package let kind: Kind
  package let versions: [Int64]

  package var isFault: Bool { kind == .missing || kind == .conflicting }

  package var description: String {
    let numbers: String =
      "schema version\(versions.count == 1 ? "" : "s") " + versions.prefix(8).map { "\($0)" }.joined(separator: ", ")
      + (versions.count > 8 ? " and \(versions.count - 8) more" : "")
    return switch kind {
    case .missing: "\(topic): \(region) lacks \(numbers)"
    case .conflicting: "\(topic): \(region) has another definition of \(numbers)"
    case .translated: "\(topic): \(region) translates \(numbers), which the regions define differently"
    case .unknown: "\(topic): the schemas of \(region) were not compared, because its release does not report them"
    }
  }

  /// Of all topics.
  package static func all(in region: String, topics own: [SchemaSummary], others: [SchemaSummary]) -> [SchemaDifference]
  {
    let present: [TopicName: [SchemaSummary]] = Dictionary(grouping: own, by: \.topic)
    let theirs: [TopicName: [SchemaSummary]] = Dictionary(grouping: others, by: \.topic)
    return Set(present.keys).union(theirs.keys).sorted().flatMap {
      all(in: region, present[$0]?.first ?? SchemaSummary(topic: $0), others: theirs[$0] ?? [])
    }
  }

  /// - Parameters:
  ///   - own: the region's summary; nil if its release has none.
  ///   - others: those of the other regions.
  package static func all(in region: String, _ own: SchemaSummary?, others: [SchemaSummary]) -> [SchemaDifference] {
    let senders: [SchemaSummary] = others.filter { $0.destinations.contains(region) && !$0.versions.isEmpty }
    guard let own else {
      return senders.prefix(1).map { SchemaDifference(topic: $0.topic, region: region, kind: .unknown, versions: []) }
    }
    let lacking: [SchemaSummary.Version] = Set(senders.flatMap(\.versions)).subtracting(own.versions).filter {
      $0.version > own.removedThrough ?? -1 && !($0.digest.isEmpty && own.translated.contains($0.version))
    }
    let (numbers, used): (Set<Int64>, [Int64]) = (Set(lacking.map(\.version)), own.versions.map(\.version))
    let groups: [(Kind, Set<Int64>)] = [
      (.missing, numbers.subtracting(used)), (.conflicting, numbers.intersection(used)),
      (.translated, Set(own.translated).subtracting(numbers)),
    ]
    return groups.filter { !$0.1.isEmpty }.map {
      SchemaDifference(topic: own.topic, region: region, kind: $0, versions: $1.sorted())
    }
  }
}
