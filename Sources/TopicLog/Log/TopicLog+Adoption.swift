import EventLoops
import Ledgers
import MetadataStore

extension TopicLog {
  /// A closed ledger that a topic is given.
  public struct AdoptedLedger: Hashable, Sendable {
    /// The ledger.
    public var ledgerID: Int64
    /// How many entries it has.
    public var entries: Int64
    /// Bytes of their payload.
    public var size: Int64
    /// When it was made, in ms since 1970.
    public var createdAtMs: Int64
    /// Set if only tiered storage has it.
    package var copy: ArchivedLedger?

    /// A ledger of the given size.
    public init(ledgerID: Int64, entries: Int64, size: Int64, createdAtMs: Int64) {
      self.ledgerID = ledgerID
      self.entries = entries
      self.size = size
      self.createdAtMs = createdAtMs
    }
  }

  /// The ledgers that a topic's record names, in the order of the log, and its other ledgers (side ledgers and
  /// those about to be deleted); nil: there is no
  /// such topic.
  public static func ledgers(
    of name: String, in metadata: any MetadataStore
  ) async throws -> (log: [Int64], condemned: [Int64])? {
    guard let present = try await metadata.get(TopicKeys(name: name).topic) else { return nil }
    let record = try TopicRecord(present, of: name)
    return (record.ledgers.map(\.ledgerID), record.condemnedLedgers + record.sideLedgers)
  }

  /// When each adopted ledger was adopted. Later adoptions have later times. Call it on the log's loop.
  /// A review has the ledger -1.
  package var adoptionTimes: [Int64: Int64] { TopicRecord.adoptionTimes(in: properties) }

  /// What a topic's record says about its ledgers.
  package struct Outline: Sendable {
    package static let root: String = "/topics/"

    package let name: String
    /// In the order of the log. `closedAtMs` is nil for a ledger that may still be written.
    package let ledgers: [(id: Int64, closedAtMs: Int64?, isOffloaded: Bool)]
    package let adoptionTimes: [Int64: Int64]
    package let hasTransactions: Bool
    package let trimmedThrough: Position

    package init(_ stored: MetadataRecord) throws {
      name = String(stored.key.dropFirst(Self.root.count))
      let record: TopicRecord = try TopicRecord(stored, of: name)
      ledgers =
        record.deleting
        ? [] : record.ledgers.map { ($0.ledgerID, $0.closedAtMs == 0 ? nil : $0.closedAtMs, $0.hasOffload) }
      (adoptionTimes, hasTransactions) = (TopicRecord.adoptionTimes(in: record.properties), record.hasTransactions)
      trimmedThrough = record.hasTrimmedThrough ? record.trimmedThrough.position : .earliest
    }
  }

  /// Records an adoption of no ledgers, so that the topic's next owner reviews its transactions. The present one loses it.
  package static func requestReview(of name: String, in metadata: any MetadataStore) async throws {
    try await insert([], name, metadata, WallClock.nowMs())
  }

  /// Whether a topic has a durable cursor of that name.
  public static func hasCursor(_ cursor: String, of name: String, in metadata: any MetadataStore) async throws -> Bool {
    try await metadata.get(TopicKeys(name: name).cursor(cursor)) != nil
  }

  /// Gives a topic closed ledgers that belong to nobody, each at its place in the order of ids. A topic that does not exist is
  /// made. Whoever has it open loses it, and finds them when it is opened again.
  /// - Parameter cursor: the name of a new cursor before the first of them, without which they would be trimmed at once.
  /// - Parameter ifTrimmedAfter: gets the first of them if later entries were trimmed, and throws to attach nothing. No trim can
  ///   come between this check and the attachment.
  public static func adopt(
    _ ledgers: [AdoptedLedger], into name: String, keptBy cursor: String, in metadata: any MetadataStore,
    ifTrimmedAfter: @Sendable (Int64) throws -> Void = { _ in }
  ) async throws {
    guard let first = ledgers.map(\.ledgerID).min() else { return }
    let key = TopicKeys(name: name).cursor(cursor)
    let nowMs = WallClock.nowMs()
    let mark = CursorRecord.with {
      $0.snapshot = .with { $0.markDelete = PositionRecord(Position(ledgerID: first, entryID: -1)) }
      $0.createdAtMs = nowMs
      $0.writtenAtMs = nowMs
    }
    let version: MetadataVersion
    do {
      version = try await metadata.put(key, try mark.serializedBytes(), expected: .absent)
    } catch MetadataError.versionMismatch {
      throw TopicLogError.cursor(topic: name, cursor: cursor, reason: "a cursor with that name already exists")
    }
    do {
      try await insert(ledgers, name, metadata, nowMs) { record in
        if record.hasTrimmedThrough, record.trimmedThrough.position.ledgerID >= first { try ifTrimmedAfter(first) }
      }
    } catch {
      // The failure that led here is the one to report.
      try? await metadata.delete(key, expected: .exactly(version))
      throw error
    }
  }

  /// The entries that a topic's record gives each ledger of the log, its verified copy, and the topic's side ledgers.
  package static func contents(of name: String, in metadata: any MetadataStore) async throws -> (
    log: [(id: Int64, entries: Int64, copy: ArchivedLedger?, isOnBookies: Bool)], side: [Int64]
  ) {
    guard let present = try await metadata.get(TopicKeys(name: name).topic) else { return ([], []) }
    let record: TopicRecord = try TopicRecord(present, of: name)
    var log: [(id: Int64, entries: Int64, copy: ArchivedLedger?, isOnBookies: Bool)] = []
    for segment in try record.segments(of: name) {
      let copy: ArchivedLedger? = segment.location.isOffloaded ? segment.archived(in: name) : nil
      log.append((segment.ledgerID, segment.entries, copy, segment.location.isOnBookies))
    }
    return (log, record.sideLedgers)
  }

  /// Applies the trimming and offloading that a restored record has missed. This fences the topic's current owner.
  package static func correct(
    _ name: String, dropping dropped: [Int64], moving moved: [ArchivedLedger], in metadata: any MetadataStore
  ) async throws {
    let nowMs: Int64 = WallClock.nowMs()
    // A takeover may have closed a partly deleted ledger early. Adopting it moves back the cursors that have passed its missing end.
    let closed: [AdoptedLedger] = try await contents(of: name, in: metadata).log.filter { ledger in
      ledger.entries > 0 && moved.contains { $0.ledgerID == ledger.id && $0.entries > ledger.entries }
    }.map { AdoptedLedger(ledgerID: $0.id, entries: $0.entries, size: 0, createdAtMs: nowMs) }
    try await insert(closed, name, metadata, nowMs) { record in
      for copy in moved { record.move(to: copy, nowMs: nowMs) }
      record.drop(Set(dropped))
    }
  }

  private static func insert(
    _ ledgers: [AdoptedLedger], _ name: String, _ metadata: any MetadataStore, _ nowMs: Int64,
    also change: @Sendable (inout TopicRecord) throws -> Void = { _ in }
  ) async throws {
    let key = TopicKeys(name: name).topic
    while true {
      let present = try await metadata.get(key)
      guard present != nil || !ledgers.isEmpty else { return }
      var record = try present.map { try TopicRecord($0, of: name) } ?? TopicRecord.with { $0.createdAtMs = nowMs }
      guard !record.deleting else { throw TopicLogError.deleted(topic: name) }
      let known = Set(record.ledgers.map(\.ledgerID))
      record.ledgers += ledgers.filter { !known.contains($0.ledgerID) }.map { ledger in
        TopicRecord.Ledger.with {
          $0.ledgerID = ledger.ledgerID
          $0.entries = ledger.entries
          $0.size = ledger.size
          $0.createdAtMs = ledger.createdAtMs
          $0.closedAtMs = nowMs
        }
      }
      record.ledgers.sort { $0.ledgerID < $1.ledgerID }
      record.condemnedLedgers.removeAll { id in ledgers.contains { $0.ledgerID == id } }
      for copy in ledgers.compactMap(\.copy) { record.move(to: copy, nowMs: nowMs) }
      try change(&record)
      record.noteAdoption(of: ledgers.map(\.ledgerID), nowMs: nowMs)
      // Another owner: who has the log open must not write over this.
      record.epoch += 1
      record.owner = Chance.number(in: 1 ... .max)
      do {
        try await metadata.put(
          key, try record.encoded(), expected: present.map { .exactly($0.version) } ?? .absent)
        return
      } catch MetadataError.versionMismatch {
        try Task.checkCancellation()
      }
    }
  }
}

/// Adoptions are noted in the record's properties, which every release keeps.
extension TopicRecord {
  private static let adoptionPrefix: String = "meridian.adopted."

  static func adoptionTimes(in properties: [String: String]) -> [Int64: Int64] {
    var times: [Int64: Int64] = [:]
    for (key, value) in properties where key.hasPrefix(adoptionPrefix) {
      if let ledger = Int64(key.dropFirst(adoptionPrefix.count)) { times[ledger] = Int64(value) }
    }
    return times
  }

  fileprivate mutating func move(to copy: ArchivedLedger, nowMs: Int64) {
    guard let index: Int = ledgers.firstIndex(where: { $0.ledgerID == copy.ledgerID }) else { return }
    let store: Int = stores.firstIndex { $0.utf8.elementsEqual(copy.store.utf8) } ?? stores.count
    if store == stores.count { stores.append(copy.store) }
    var ledger: Ledger = ledgers[index]
    (ledger.entries, ledger.size) = (copy.entries, copy.size)
    if ledger.closedAtMs == 0 { ledger.closedAtMs = nowMs }
    ledger.offload = .with {
      ($0.store, $0.token, $0.leftBookies) = (UInt32(store), copy.token, true)
      $0.verifiedAtMs = 1
    }
    ledgers[index] = ledger
    // Its metadata for the bookies may have been restored.
    if !condemnedLedgers.contains(copy.ledgerID) { condemnedLedgers.append(copy.ledgerID) }
  }

  fileprivate mutating func drop(_ ids: Set<Int64>) {
    let leading: [Ledger] = Array(ledgers.filter { $0.entries > 0 }.prefix { ids.contains($0.ledgerID) })
    if let last: Ledger = leading.last {
      let before: Position = hasTrimmedThrough ? trimmedThrough.position : .earliest
      trimmedThrough = PositionRecord(max(before, Position(ledgerID: last.ledgerID, entryID: last.entries - 1)))
    }
    ledgers.removeAll { ids.contains($0.ledgerID) }
  }

  fileprivate mutating func noteAdoption(of adopted: [Int64], nowMs: Int64) {
    let earlier: [Int64: Int64] = Self.adoptionTimes(in: properties)
    let atMs: Int64 = max(nowMs, (earlier.values.max() ?? 0) &+ 1)
    for trimmed in Set(earlier.keys).subtracting(ledgers.map(\.ledgerID)) {
      properties["\(Self.adoptionPrefix)\(trimmed)"] = nil
    }
    for ledger in adopted.isEmpty ? [Position.earliest.ledgerID] : adopted {
      properties["\(Self.adoptionPrefix)\(ledger)"] = "\(atMs)"
    }
  }
}
