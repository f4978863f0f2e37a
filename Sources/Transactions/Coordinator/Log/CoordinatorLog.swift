import Catalog
import PulsarWire

/// The format of a coordinator's log entries: a version byte, and then whole records. Decoding is strict.
package enum CoordinatorLog {
  /// An entry that this release cannot read. The coordinator must not start.
  package struct Unreadable: Error, Hashable, CustomStringConvertible {
    package let description: String
  }

  /// An entry ends with the record that takes it past this size. No record exceeds it.
  package static let entryBytes: Int = 256 << 10
  /// The topics in one record.
  static let topicsPerRecord: Int = 100
  private static let version: UInt8 = 1

  /// As few entries as hold the records, in order.
  package static func entries(of records: [CoordinatorRecord]) -> [[UInt8]] {
    var entries: [[UInt8]] = []
    var writer: RecordWriter = RecordWriter()
    for record in records {
      if writer.bytes.isEmpty { writer.bytes.append(version) }
      writer.write(record)
      if writer.bytes.count >= entryBytes {
        entries.append(writer.bytes)
        writer = RecordWriter()
      }
    }
    if !writer.bytes.isEmpty { entries.append(writer.bytes) }
    return entries
  }

  package static func records(in entry: [UInt8]) throws(Unreadable) -> [CoordinatorRecord] {
    guard entry.first == version else {
      throw Unreadable(description: "a transaction log entry is not of version \(version); upgrade this broker")
    }
    var reader: RecordReader = RecordReader(entry.dropFirst())
    var records: [CoordinatorRecord] = []
    repeat { records.append(try reader.record()) } while !reader.isAtEnd
    return records
  }
}

private let outcomes: [TransactionOutcome] = [.committed, .aborted, .void]
private let causes: [VoidTransaction.Cause] = [.failover, .lost, .operator]
/// Release 0.3.0 refuses unknown kinds of records, but ignores topics that join an unknown transaction. Later kinds are
/// therefore written as `joined` records of these IDs, which no coordinator issues, with their value as the epoch.
private let ownersID: TransactionID = TransactionID(coordinator: 127, number: 1)
private let crossedID: TransactionID = TransactionID(coordinator: 127, number: 2)

private struct RecordWriter {
  var bytes: [UInt8] = []

  mutating func write(_ record: CoordinatorRecord) {
    switch record {
    case .reserved(let counter):
      bytes.append(1)
      put(counter)
    case .opened(let key, let terms):
      start(terms.issuer == nil ? 2 : 14, key)
      put(terms.role)
      put(signed: terms.openedAtMs)
      put(signed: terms.deadlineMs)
      if let issuer = terms.issuer { put(issuer) }
    case .joined(let key, let epoch, let isAtomic, let topics):
      start(3, key)
      put(signed: epoch)
      put(isAtomic)
      put(topics)
    case .left(let key, let topic):
      start(4, key)
      put(topic.description)
    case .delegated(let id, let namespace, let region, let epoch):
      start(5, TransactionKey(id, in: namespace))
      put(region)
      put(signed: epoch)
    case .adopted(let key): start(6, key)
    case .counted(let key, let namespace, let participants):
      start(7, key)
      put(namespace.description)
      put(UInt64(participants.count))
      for (region, count) in participants.sorted(by: { $0.key < $1.key }) {
        put(region)
        put(signed: count)
      }
    case .decided(let key, let decision, let atMs):
      start(8, key)
      put(decision.outcome, of: outcomes)
      put(decision.isImmediate)
      put(decision.isFinal)
      put(signed: atMs)
    case .effective(let key, let outcome, let atMs):
      start(9, key)
      put(outcome, of: outcomes)
      put(signed: atMs)
    case .finished(let key): start(10, key)
    case .ended(let key, let following, let outcome, let atMs):
      start(11, key)
      put(following)
      put(outcome, of: outcomes)
      put(signed: atMs)
    case .forgot(let number):
      bytes.append(12)
      put(number)
    case .voided(let void):
      start(13, TransactionKey(void.id, in: void.namespace))
      put(void.region)
      put(signed: void.epoch)
      put(void.cause, of: causes)
      put(signed: void.atMs)
      put(void.topics)
      put(signed: void.topicCount)
      put(signed: void.messages)
    case .owners(let owners):
      write(.joined(TransactionKey(ownersID), epoch: owners.rawValue, isAtomic: false, topics: []))
    case .crossed(let namespace, let atMs):
      write(.joined(TransactionKey(crossedID, in: namespace), epoch: Int(atMs), isAtomic: false, topics: []))
    }
  }

  private mutating func start(_ kind: UInt8, _ key: TransactionKey) {
    bytes.append(kind)
    put(key.id.coordinator)
    put(key.id.number)
    put(key.namespace?.description ?? "")
  }

  private mutating func put(_ number: UInt64) {
    var rest: UInt64 = number
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  private mutating func put(signed number: some SignedInteger) { put(UInt64(truncatingIfNeeded: number)) }

  private mutating func put(_ flag: Bool) { bytes.append(flag ? 1 : 0) }

  private mutating func put<Value: Equatable>(_ value: Value, of all: [Value]) {
    put(UInt64(all.firstIndex(of: value)!))
  }

  private mutating func put(_ text: String) {
    put(UInt64(text.utf8.count))
    bytes.append(contentsOf: text.utf8)
  }

  private mutating func put(_ topics: [TopicName]) {
    put(UInt64(topics.count))
    for topic in topics { put(topic.description) }
  }
}

private struct RecordReader {
  typealias Failure = CoordinatorLog.Unreadable

  private var rest: ArraySlice<UInt8>

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  var isAtEnd: Bool { rest.isEmpty }

  mutating func record() throws(Failure) -> CoordinatorRecord {
    switch try number() {
    case 1: return .reserved(try number())
    case 2: return try .opened(key(), TransactionTerms(role: text(), openedAtMs: time(), deadlineMs: time()))
    case 3: return try joined()
    case 4: return try .left(key(), topic())
    case 5: return try .delegated(id(), namespace(text()), region: text(), epoch: integer())
    case 6: return .adopted(try key())
    case 7: return try .counted(key(), namespace(text()), participants: counts())
    case 8:
      return try .decided(
        key(), TransactionDecision(one(of: outcomes), isImmediate: flag(), isFinal: flag()), atMs: time())
    case 9: return try .effective(key(), one(of: outcomes), atMs: time())
    case 10: return .finished(try key())
    case 11:
      let first: TransactionKey = try key()
      let following: UInt64 = try number()
      guard following <= UInt64.max - first.id.number else { throw damaged("range") }
      return try .ended(first, following: following, one(of: outcomes), atMs: time())
    case 12: return .forgot(try number())
    case 13:
      return try .voided(
        VoidTransaction(
          id: id(), namespace: namespace(text()), region: text(), epoch: integer(), cause: one(of: causes),
          atMs: time(), topics: topics(), topicCount: integer(), messages: integer()))
    case 14:
      let opened: TransactionKey = try key()
      var terms: TransactionTerms = try TransactionTerms(role: text(), openedAtMs: time(), deadlineMs: time())
      terms.issuer = try text()
      return .opened(opened, terms)
    default: throw damaged("kind of record")
    }
  }

  private mutating func joined() throws(Failure) -> CoordinatorRecord {
    let record: CoordinatorRecord = try .joined(key(), epoch: integer(), isAtomic: flag(), topics: topics())
    guard case .joined(let key, let value, false, []) = record else { return record }
    if key == TransactionKey(ownersID) { return .owners(OutcomeOwners(rawValue: value)) }
    if key.id == crossedID, let namespace = key.namespace { return .crossed(namespace, atMs: Int64(value)) }
    return record
  }

  private func damaged(_ what: String) -> Failure {
    Failure(description: "a transaction log entry has an invalid \(what)")
  }

  private mutating func number() throws(Failure) -> UInt64 {
    var value: UInt64 = 0
    var shift: UInt64 = 0
    while let byte = rest.popFirst(), shift < 63 || byte == 1, shift == 0 || byte != 0 {
      value |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return value }
      shift += 7
    }
    throw damaged("number")
  }

  private mutating func time() throws(Failure) -> Int64 { Int64(truncatingIfNeeded: try number()) }

  private mutating func integer() throws(Failure) -> Int { Int(truncatingIfNeeded: try number()) }

  private mutating func flag() throws(Failure) -> Bool { try one(of: [false, true]) }

  private mutating func one<Value>(of all: [Value]) throws(Failure) -> Value {
    let index: UInt64 = try number()
    guard index < all.count else { throw damaged("choice") }
    return all[Int(index)]
  }

  private mutating func length() throws(Failure) -> Int {
    let length: UInt64 = try number()
    guard length <= rest.count else { throw damaged("length") }
    return Int(length)
  }

  private mutating func text() throws(Failure) -> String {
    let count: Int = try length()
    let text: String = String(decoding: rest.prefix(count), as: UTF8.self)
    guard text.utf8.elementsEqual(rest.prefix(count)) else { throw damaged("text") }
    rest = rest.dropFirst(count)
    return text
  }

  private mutating func id() throws(Failure) -> TransactionID {
    try TransactionID(coordinator: number(), number: number())
  }

  private mutating func key() throws(Failure) -> TransactionKey {
    let id: TransactionID = try id()
    let name: String = try text()
    return name.isEmpty ? TransactionKey(id) : TransactionKey(id, in: try namespace(name))
  }

  private func namespace(_ name: String) throws(Failure) -> NamespaceName {
    do { return try NamespaceName(name) } catch { throw damaged("namespace") }
  }

  private mutating func topic() throws(Failure) -> TopicName {
    let name: String = try text()
    do { return try TopicName(name) } catch { throw damaged("topic") }
  }

  private mutating func topics() throws(Failure) -> [TopicName] {
    var topics: [TopicName] = []
    for _ in 0..<(try length()) { topics.append(try topic()) }
    return topics
  }

  private mutating func counts() throws(Failure) -> [String: Int] {
    var counts: [String: Int] = [:]
    for _ in 0..<(try length()) {
      let region: String = try text()
      guard counts.updateValue(try integer(), forKey: region) == nil else { throw damaged("list of regions") }
    }
    return counts
  }
}
