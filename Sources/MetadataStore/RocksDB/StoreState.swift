/// What a caller wants changed.
enum StoreRequest {
  case put(key: String, value: [UInt8], expected: ExpectedVersion, lease: Int64?)
  case delete(key: String, expected: ExpectedVersion)
  /// Its writes get consecutive versions, and the answer is the last one.
  case commit(MetadataTransaction)
  case nextInSequence(String)
  case raiseSequence(String, to: Int64)
  case grantLease
  case endLease(Int64)
}

/// What a request led to.
enum StoreAnswer: Equatable {
  case version(Int64)
  case done
  case number(Int64)
  case lease(Int64)
  case failed(MetadataError)
}

/// A part of the next write to the database.
enum StoreMutation: Equatable {
  case setRecord(key: String, StoredRecord)
  case removeRecord(key: String)
  case bind(lease: Int64, key: String)
  case unbind(lease: Int64, key: String)
  case setSequence(String, limit: Int64)
}

/// Numbers of a sequence that are durable as given and not handed out yet.
struct SequenceBlock: Equatable {
  var next: Int64
  var limit: Int64

  mutating func take() -> Int64? {
    guard next <= limit else { return nil }
    defer { next += 1 }
    return next
  }

  /// Returns false if the block ends before `number`. It skips no further: if it dropped its rest instead, two starts from
  /// copies of one disk would continue with the same ledger IDs, although the later one asks to skip more.
  mutating func skip(through number: Int64) -> Bool {
    guard number <= limit else { return false }
    next = max(next, number + 1)
    return true
  }
}

/// Decides requests one after the other and collects what they change into one group, to be written atomically.
///
/// Requests of a group see the effects of the earlier ones. If the write of a group fails, so does this state: take an
/// earlier one.
struct StoreState {
  /// What one write makes durable.
  struct Group {
    var mutations: [StoreMutation] = []
    var events: [MetadataEvent] = []
    /// Present records that differ from the database: nil for removed ones.
    var records: [String: StoredRecord?] = [:]
    var blocks: [String: SequenceBlock] = [:]
  }

  /// Numbers that one synced write makes available.
  static let sequenceBlockLength: Int64 = 100

  /// The version of the last change.
  private(set) var revision: Int64
  /// The keys of each lease that holds.
  private(set) var leases: [Int64: Set<String>] = [:]
  private(set) var group = Group()
  private var nextLease: Int64

  init(revision: Int64, firstLease: Int64) {
    self.revision = revision
    self.nextLease = firstLease
  }

  /// Gives out the group and begins the next one.
  mutating func takeGroup() -> Group {
    defer { group = Group() }
    return group
  }

  /// - Parameters:
  ///   - stored: reads a record from the database.
  ///   - block: takes a number that an earlier group made available.
  ///   - limit: reads the last number of a sequence that may have been given.
  mutating func apply(
    _ request: StoreRequest, stored: (String) throws -> StoredRecord?, block: (String) -> Int64?,
    limit: (String) throws -> Int64
  ) throws -> StoreAnswer {
    switch request {
    case .put(let key, let value, let expected, let lease):
      return try put(key, value, expected, lease, stored)
    case .delete(let key, let expected):
      let present = try record(key, stored)
      guard expected.allows(present.map { MetadataVersion(rawValue: $0.version) }) else {
        return .failed(.versionMismatch(key: key))
      }
      if let present { remove(key, present) }
      return .done
    case .commit(let transaction):
      return try commit(transaction, stored)
    case .nextInSequence(let name):
      if let number = group.blocks[name]?.take() ?? block(name) { return .number(number) }
      let last = try group.blocks[name]?.limit ?? limit(name)
      guard SequenceNumbers.usable.contains(last) else { return .failed(SequenceNumbers.error(name, at: last)) }
      beginBlock(of: name, behind: last)
      _ = group.blocks[name]?.take()
      return .number(last + 1)
    case .raiseSequence(let name, let number):
      if let block = group.blocks[name], block.next > number { return .done }
      let last: Int64 = max(number, try group.blocks[name]?.limit ?? limit(name))
      guard SequenceNumbers.usable.contains(last) else { return .failed(SequenceNumbers.error(name, at: last)) }
      beginBlock(of: name, behind: last)
      return .done
    case .grantLease:
      defer { nextLease += 1 }
      leases[nextLease] = []
      return .lease(nextLease)
    case .endLease(let lease):
      for key in (leases[lease] ?? []).sorted() {
        if let present = try record(key, stored), present.lease == lease { remove(key, present) }
      }
      leases[lease] = nil
      return .done
    }
  }

  private mutating func beginBlock(of name: String, behind number: Int64) {
    let fresh = SequenceBlock(next: number + 1, limit: number + Self.sequenceBlockLength)
    group.blocks[name] = fresh
    group.mutations.append(.setSequence(name, limit: fresh.limit))
  }

  private mutating func commit(
    _ transaction: MetadataTransaction, _ stored: (String) throws -> StoredRecord?
  ) throws -> StoreAnswer {
    if let (key, version) = transaction.unchanged, try record(key, stored)?.version != version.rawValue {
      return .failed(.versionMismatch(key: key))
    }
    let present: [StoredRecord?] = try transaction.writes.map { try record($0.key, stored) }
    for (write, old) in zip(transaction.writes, present)
    where !write.expected.allows(old.map { MetadataVersion(rawValue: $0.version) }) {
      return .failed(.versionMismatch(key: write.key))
    }
    for (write, old) in zip(transaction.writes, present) { _ = try put(write.key, write.value, .any, nil) { _ in old } }
    return .version(revision)
  }

  private mutating func put(
    _ key: String, _ value: [UInt8], _ expected: ExpectedVersion, _ lease: Int64?,
    _ stored: (String) throws -> StoredRecord?
  ) throws -> StoreAnswer {
    if let lease, leases[lease] == nil { return .failed(.leaseExpired) }
    let present = try record(key, stored)
    guard expected.allows(present.map { MetadataVersion(rawValue: $0.version) }) else {
      return .failed(.versionMismatch(key: key))
    }
    let former = present?.lease ?? 0
    let latter = lease ?? 0
    if former != latter {
      unbind(key, from: former)
      if let lease {
        leases[lease]?.insert(key)
        group.mutations.append(.bind(lease: lease, key: key))
      }
    }
    revision += 1
    let record = StoredRecord(version: revision, lease: latter, value: value)
    group.records[key] = .some(record)
    group.mutations.append(.setRecord(key: key, record))
    group.events.append(MetadataEvent(kind: .put, key: key, version: MetadataVersion(rawValue: revision)))
    return .version(revision)
  }

  private mutating func remove(_ key: String, _ present: StoredRecord) {
    unbind(key, from: present.lease)
    revision += 1
    group.records[key] = .some(nil)
    group.mutations.append(.removeRecord(key: key))
    group.events.append(MetadataEvent(kind: .delete, key: key, version: MetadataVersion(rawValue: revision)))
  }

  private mutating func unbind(_ key: String, from lease: Int64) {
    guard lease != 0 else { return }
    leases[lease]?.remove(key)
    group.mutations.append(.unbind(lease: lease, key: key))
  }

  private func record(_ key: String, _ stored: (String) throws -> StoredRecord?) throws -> StoredRecord? {
    if let changed = group.records[key] { return changed }
    return try stored(key)
  }
}
