import Catalog
import EventLoops
import MetadataStore
import PulsarWire

/// The schemas of every topic, kept in the metadata store: one record per version, never changed.
///
/// All partitions of a topic share its schemas.
package final class SchemaRegistry: Sendable {
  /// How long a registration asks for the next number.
  private static let peerWait: TimeAmount = .seconds(2)

  private struct Attachment {
    weak var peers: (any SchemaPeers)?
  }

  private enum Decision {
    case keep(SchemaRecord?)
    case add(SchemaDefinition, isDeletion: Bool)
  }

  package let index: SchemaIndex = SchemaIndex()
  private let store: SchemaStore
  private let attachment: NIOLockedValueBox<Attachment> = NIOLockedValueBox(Attachment())

  package init(metadata: any MetadataStore) { store = SchemaStore(metadata) }

  package var peers: (any SchemaPeers)? { attachment.withLockedValue { $0.peers } }

  /// Must return before the first message is delivered.
  package func start(peers: any SchemaPeers) async throws {
    attachment.withLockedValue { $0.peers = peers }
    for prefix in try await store.aliasedPrefixes() { try await read(prefix) }
  }

  // MARK: Reading

  /// What the keys of the topic's versions begin with.
  package func prefix(_ topic: TopicName) -> String { SchemaStore.prefix(topic) }

  /// Every version, oldest first, with the marks of deletions.
  package func allVersions(_ topic: TopicName) async throws -> [SchemaRecord] { try await read(prefix(topic)).numbered }

  /// Every version of the topic's schema since it was last deleted, oldest first.
  package func versions(_ topic: TopicName) async throws -> [SchemaRecord] {
    SchemaHistory(try await allVersions(topic)).versions
  }

  /// The topic's present schema; nil if it has none.
  package func latest(_ topic: TopicName) async throws -> SchemaRecord? {
    try await versions(topic).last
  }

  /// One version; nil if it does not exist. Versions from before a deletion can still be read: messages refer to them.
  package func get(_ topic: TopicName, version: Int64) async throws -> SchemaRecord? {
    try await store.read(prefix(topic), version: version).flatMap { $0.isDeleted ? nil : $0 }
  }

  /// All records of a topic. It keeps nothing in memory, so it suits a pass over idle topics.
  package func stored(_ topic: TopicName) async throws -> SchemaSet { try await store.read(prefix(topic)) }

  /// The last version that a forced deletion has removed from a replicated topic.
  package func removedThrough(_ topic: TopicName) async throws -> Int64? {
    try await store.notes(of: prefix(topic)).removedThrough
  }

  /// Whether a stored number is known to stand for the same schema in another region.
  package func isAgreed(_ record: SchemaRecord, of topic: TopicName, with region: String) async throws -> Bool {
    guard try await !stored(topic).ambiguous.contains(record.version) else { return false }
    if record.author != nil || record.aliasOf != nil { return true }
    let notes: SchemaNotes = try await store.notes(of: prefix(topic))
    return record.version <= (notes.agreedThrough?[region] ?? -1)
  }

  /// Whether the version has reached a synchronous replication quorum.
  package func isConfirmed(_ record: SchemaRecord, of topic: TopicName) async throws -> Bool {
    let notes: SchemaNotes = try await store.notes(of: prefix(topic))
    return (record.aliasOf ?? record.version) <= (notes.confirmedThrough ?? -1)
  }

  package func noteConfirmed(_ record: SchemaRecord, of topic: TopicName) async throws {
    let version: Int64 = record.aliasOf ?? record.version
    try await store.updateNotes(of: prefix(topic)) { $0.confirmedThrough = max($0.confirmedThrough ?? -1, version) }
  }

  /// One page of the topics that have schemas; empty after the last one.
  package func topics(in namespace: NamespaceName, after: TopicName?) async throws -> [TopicName] {
    try await store.topics(in: namespace, after: after)
  }

  /// Why `schema` may not follow the topic's present ones; nil if it may.
  package func objection(
    _ topic: TopicName, to schema: SchemaDefinition, strategy: SchemaCompatibilityStrategy
  ) async throws -> String? {
    let history: SchemaHistory = SchemaHistory(try await allVersions(topic))
    do {
      _ = try history.admit(schema, from: .upload, strategy: strategy)
      return nil
    } catch {
      return error.message
    }
  }

  /// Learns of the versions that other brokers add and remove, until the watch ends.
  package func follow() async throws {
    let events: AsyncStream<MetadataEvent> = try await store.watch()
    for prefix in try await store.aliasedPrefixes() + index.all { try await refresh(prefix) }
    for await event in events {
      guard let (prefix, version) = SchemaStore.split(event.key) else { continue }
      if version >= SchemaNumbering.firstAlias || index.versions(in: prefix) != nil { try await refresh(prefix) }
    }
  }

  private func refresh(_ prefix: String) async throws {
    let before: Set<Int64> = Set(index.versions(in: prefix) ?? [])
    let set: SchemaSet = try await read(prefix)
    for version in before.subtracting((set.numbered + set.aliases).map(\.version)) { index.forget(version, in: prefix) }
  }

  @discardableResult
  private func read(_ prefix: String) async throws -> SchemaSet {
    let set: SchemaSet = try await store.read(prefix)
    index.note(set, in: prefix)
    return set
  }

  // MARK: Adding

  /// The version of `schema`: an old one if it is known, else a new one if the rules allow it.
  /// Throws ``BrokerError`` (`incompatibleSchema`, `invalidSchema`).
  package func register(
    _ topic: TopicName, _ schema: SchemaDefinition, from source: SchemaSource, strategy: SchemaCompatibilityStrategy,
    allowsAutoUpdate: Bool, exemptsPulsar: Bool? = nil
  ) async throws -> SchemaRecord {
    let record: SchemaRecord? = try await append(to: topic) { set in
      // An old message that arrives after a deletion must not bring its schema back.
      if let known = set.find(schema, includingDeleted: source == .region) { return .keep(known) }
      let known: SchemaRecord? = try SchemaHistory(set.numbered).admit(
        schema, from: source, strategy: strategy, allowsAutoUpdate: allowsAutoUpdate, exemptsPulsar: exemptsPulsar)
      return known.map { .keep(set.shown($0)) } ?? .add(schema, isDeletion: false)
    }
    guard let record else { preconditionFailure("a registration keeps or adds a record") }
    return record
  }

  private func append(to topic: TopicName, _ decide: (SchemaSet) throws -> Decision) async throws -> SchemaRecord? {
    let prefix: String = prefix(topic)
    let deadline: NIODeadline = .now() + Self.peerWait
    var (mustSkip, hasAskedPeers): (Bool, Bool) = (false, false)
    while true {
      let set: SchemaSet = try await read(prefix)
      let last: SchemaRecord? = set.numbered.last
      var record: SchemaRecord
      switch try decide(set) {
      case .keep(let known): return known
      case .add(let schema, let isDeletion):
        let used: Int64 = try await store.notes(of: prefix).usedThrough ?? -1
        record = SchemaRecord(
          version: max(last?.version ?? -1, used) + 1, schema: schema, timestampMs: WallClock.nowMs(),
          isDeleted: isDeletion)
      }
      if let peers, try await isShared(topic, last: last) { record.author = peers.local }
      if let unused = try await replacement(for: record.version, of: topic) {
        if let peers, !hasAskedPeers {
          // A region that has versions refuses number 0, and sends its history before it answers.
          _ = await peers.destinations(of: topic).concurrentMap { region in
            await peers.claim(0, of: topic, in: region, incarnation: nil)
          }
          hasAskedPeers = true
          continue
        }
        record.version = unused
      } else if let peers, record.author != nil {
        let arbiters: [String]? = SchemaNumbering.arbiters(
          after: last, for: peers.local, peers: peers.destinations(of: topic))
        if let arbiters, !mustSkip {
          guard try await claim(record.version, of: topic, after: last, from: arbiters, peers) else {
            // The region that got the number is about to send its version.
            try await pause(for: .milliseconds(100))
            mustSkip = .now() >= deadline
            continue
          }
        } else {
          record.version = SchemaNumbering.skipping(after: record.version, for: record.meaning.digest, by: peers.local)
        }
      }
      guard try await store.add(record, to: prefix) else { continue }
      index.note(SchemaSet([record]), in: prefix)
      await peers?.announce(topic)
      return record
    }
  }

  /// The number to use instead of `version`, if a version that was lost in a restore may have that one.
  package func replacement(for version: Int64, of topic: TopicName) async throws -> Int64? {
    guard !topic.isSystemTopic, let mark = try await store.restoreMark() else { return nil }
    return SchemaNumbering.replacing(version, afterRestore: mark)
  }

  /// Whether another region may know the topic's numbers. The receiver of one-way replication has no destinations.
  private func isShared(_ topic: TopicName, last: SchemaRecord?) async throws -> Bool {
    if last?.author != nil || peers?.destinations(of: topic).isEmpty == false { return true }
    return try await store.notes(of: prefix(topic)).claim != nil
  }

  private func claim(
    _ version: Int64, of topic: TopicName, after last: SchemaRecord?, from arbiters: [String], _ peers: any SchemaPeers
  ) async throws -> Bool {
    for region in arbiters {
      if region == peers.local.region {
        guard try await grant(version, of: topic, to: peers.local) else { return false }
      } else {
        guard await peers.claim(version, of: topic, in: region, incarnation: last?.author?.incarnation) else {
          return false
        }
      }
    }
    return true
  }

  // MARK: Other regions

  /// Returns whether `author` may use the number, which no other region then gets from this one.
  package func grant(_ version: Int64, of topic: TopicName, to author: SchemaAuthor) async throws -> Bool {
    let last: Int64? = try await stored(topic).numbered.last?.version
    var isGranted: Bool = false
    try await store.updateNotes(of: prefix(topic)) { isGranted = $0.grant(version, to: author, last: last) }
    return isGranted
  }

  /// Adds another region's versions under their own numbers.
  /// - Parameter changedAtMs: when that history last changed; nil to accept it even if the topic was deleted here since.
  /// - Parameter region: whose history it is, if that is known.
  package func merge(
    _ offer: [SchemaSet.Meaning], _ records: [SchemaRecord], into topic: TopicName, changedAtMs: Int64?,
    strategy: SchemaCompatibilityStrategy, from region: String? = nil, isProtected: Bool = false
  ) async throws -> SchemaSet.Merge {
    let prefix: String = prefix(topic)
    var hasAdded: Bool = false
    while true {
      let set: SchemaSet = try await store.read(prefix)
      if hasAdded, !set.aliases.isEmpty || index.versions(in: prefix) != nil { index.note(set, in: prefix) }
      if let region { try await noteAgreement(of: set, with: offer, from: region, in: prefix) }
      if set.numbered.map(\.meaning) == offer { return SchemaSet.Merge() }
      let notes: SchemaNotes = try await store.notes(of: prefix)
      if set.numbered.isEmpty, let changedAtMs, let deletedAtMs = notes.topicDeletedAtMs, changedAtMs <= deletedAtMs {
        return SchemaSet.Merge()
      }
      let merge: SchemaSet.Merge = set.merging(
        offer, records, removedThrough: notes.removedThrough, strategy: strategy, isProtected: isProtected)
      guard !merge.additions.isEmpty else { return merge }
      for record in merge.additions {
        guard try await store.add(record, to: prefix) else { break }
      }
      hasAdded = true
    }
  }

  /// Versions from before replication have no author, so only an offer shows that another region shares their numbers.
  private func noteAgreement(of set: SchemaSet, with offer: [SchemaSet.Meaning], from region: String, in prefix: String)
    async throws
  {
    guard set.numbered.contains(where: { $0.author == nil }) else { return }
    let offered: Set<SchemaSet.Meaning> = Set(offer)
    let shared: ArraySlice<SchemaRecord> = set.numbered.prefix(while: { offered.contains($0.meaning) })
    guard let last = shared.last(where: { $0.author == nil })?.version else { return }
    let notes: SchemaNotes = try await store.notes(of: prefix)
    guard notes.agreedThrough?[region] != last else { return }
    try await store.updateNotes(of: prefix) { stored in
      var agreed: [String: Int64] = stored.agreedThrough ?? [:]
      agreed[region] = last
      stored.agreedThrough = agreed
    }
  }

  // MARK: Deleting

  /// Marks the topic's schema as deleted, and returns the version of the mark. With `force`, it removes this region's
  /// versions, but their numbers are not used again. A replicated topic keeps the mark even then.
  @discardableResult
  package func delete(_ topic: TopicName, force: Bool) async throws -> Int64? {
    let prefix: String = prefix(topic)
    // A forced deletion is also the way to get rid of a damaged record.
    if force, try await !isShared(topic, last: (try? await stored(topic))?.numbered.last) {
      try await remove(topic, keepsNumbers: true)
      return nil
    }
    let mark: SchemaRecord? = try await append(to: topic) {
      $0.numbered.last?.isDeleted == false
        ? .add(SchemaDefinition(type: .none, data: []), isDeletion: true) : .keep(nil)
    }
    guard force else { return mark?.version }
    let set: SchemaSet = try await stored(topic)
    guard let end = set.numbered.last(where: \.isDeleted)?.version else { return nil }
    try await store.updateNotes(of: prefix) { $0.removedThrough = max($0.removedThrough ?? -1, end - 1) }
    for record in set.numbered + set.aliases where record.aliasOf ?? record.version < end {
      try await store.remove(record.version, of: prefix)
      index.forget(record.version, in: prefix)
    }
    return nil
  }

  /// Removes everything that this region knows about the schemas of a topic.
  /// - Parameter keepsNumbers: whether the topic's messages remain, so that later versions need other numbers.
  package func remove(_ topic: TopicName, keepsNumbers: Bool = false) async throws {
    let prefix: String = prefix(topic)
    let numbers: [Int64] = try await store.numbers(of: prefix)
    defer { index.forget(prefix) }
    // Damaged notes must not prevent a removal.
    let used: Int64? = try? await store.notes(of: prefix).usedThrough
    guard let highest = numbers.last else {
      if used != nil, !keepsNumbers { try await store.updateNotes(of: prefix) { $0.usedThrough = nil } }
      return
    }
    var notes: SchemaNotes = SchemaNotes()
    if keepsNumbers { notes.usedThrough = numbers.last(where: { $0 < SchemaNumbering.firstAlias }) ?? used }
    if peers?.destinations(of: topic).isEmpty == false { notes.topicDeletedAtMs = WallClock.nowMs() }
    try await store.replaceNotes(of: prefix, with: notes == SchemaNotes() ? nil : notes)
    for version in numbers { try await store.remove(version, of: prefix) }
    if highest >= SchemaNumbering.firstAlias { try await store.unlistAliases(of: prefix) }
  }

  /// Drops what is kept in memory about a namespace whose keys were deleted.
  package func forget(_ namespace: NamespaceName) {
    for prefix in index.all where prefix.hasPrefix("\(SchemaStore.root)\(namespace)/") { index.forget(prefix) }
  }

  package func forgetTopics(deletedBeforeMs limit: Int64) async throws {
    try await store.forgetTopics(deletedBeforeMs: limit)
  }
}
