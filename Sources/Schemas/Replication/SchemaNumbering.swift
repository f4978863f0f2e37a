import Catalog

/// The incarnation of a region that registered a version. It alone decides which region gets the next number.
package struct SchemaAuthor: Codable, Hashable, Sendable {
  package let region: String
  package let incarnation: UInt64

  package init(region: String, incarnation: UInt64) { (self.region, self.incarnation) = (region, incarnation) }
}

/// Chooses version numbers so that no two regions use one number for different schemas.
package enum SchemaNumbering {
  /// Aliases lie between this and 2⁵³, so that every JSON reader keeps them exact.
  static let firstAlias: Int64 = 1 << 52
  /// The numbers that another region may send. They leave room to count on.
  package static let valid: Range<Int64> = 0..<(1 << 62)
  private static let laneMask: Int64 = (1 << 28) - 1

  /// The regions that must grant the number after `last`, in the order in which every region asks them; nil if one of
  /// them cannot be asked.
  static func arbiters(after last: SchemaRecord?, for local: SchemaAuthor, peers: [String]) -> [String]? {
    guard let author = last?.author else { return (peers + [local.region]).sorted() }
    return author == local || peers.contains(author.region) ? [author.region] : nil
  }

  /// A number above `last` that needs nobody's consent. Its lowest 12 bits are left for the versions that follow it.
  static func skipping(after last: Int64, for digest: SchemaDigest, by author: SchemaAuthor) -> Int64 {
    skipping(after: last, toLane: digest.number(bits: 28, salt: "\(author.region)/\(author.incarnation)"))
  }

  /// The number to use instead of `next` after a restore; nil if no lost version can have `next`. Each restore has its own lane.
  static func replacing(_ next: Int64, afterRestore mark: Int64) -> Int64? {
    let lane: Int64 = max(1, mark & laneMask)
    return (next >> 12) & laneMask == lane ? nil : skipping(after: next, toLane: lane)
  }

  private static func skipping(after last: Int64, toLane lane: Int64) -> Int64 {
    ((max(last, 0) >> 40) + 1) << 40 | lane << 12
  }

  /// What every region calls one meaning of a number that has several.
  static func alias(of version: Int64, _ digest: SchemaDigest) -> Int64 {
    firstAlias | digest.number(bits: 52, salt: "\(version)")
  }
}

/// What a region remembers about a topic's schemas, besides the versions.
struct SchemaNotes: Codable, Equatable, Sendable {
  struct Claim: Codable, Equatable, Sendable {
    let version: Int64
    let by: SchemaAuthor
  }

  /// The highest number that this region has granted.
  private(set) var claim: Claim?
  /// A forced deletion removed the versions up to this one. They are not taken back from other regions.
  var removedThrough: Int64?
  /// The highest number before a forced deletion that left no mark. Stored messages may still use it.
  var usedThrough: Int64?
  /// When the topic was deleted here. Regions that delete it a moment later must not bring its schemas back.
  var topicDeletedAtMs: Int64?
  /// By region, the last version without an author up to which that region has offered the same history.
  var agreedThrough: [String: Int64]?
  /// The last version that has reached a synchronous replication quorum, together with the earlier ones.
  var confirmedThrough: Int64?

  /// Returns whether `author` may use the number. No other author gets it afterwards.
  mutating func grant(_ version: Int64, to author: SchemaAuthor, last: Int64?) -> Bool {
    let wanted: Claim = Claim(version: version, by: author)
    guard version > last ?? -1, claim == wanted || version > claim?.version ?? -1 else { return false }
    claim = wanted
    return true
  }
}

/// How a ``SchemaRegistry`` reaches the other regions.
package protocol SchemaPeers: AnyObject, Sendable {
  var local: SchemaAuthor { get }
  func destinations(of topic: TopicName) -> [String]
  /// Asks a region for a number. Returns false if it refuses or does not answer.
  /// - Parameter incarnation: if given, no other incarnation of the region may grant it.
  func claim(_ version: Int64, of topic: TopicName, in region: String, incarnation: UInt64?) async -> Bool
  /// Sends a new version to the destinations that answer promptly, so that a client can use its number there at once.
  func announce(_ topic: TopicName) async
  /// Sends the topic's history, if the region supports that. Throws if the region does not answer.
  func send(_ topic: TopicName, to region: String) async throws
  /// The same, with the region's answer.
  func deliver(_ topic: TopicName, to region: String) async throws -> SchemaDelivery
}

/// What a region has done with a topic's history.
package enum SchemaDelivery: Sendable {
  case saved, refused
  /// The region takes no histories.
  case unsupported
}
