import Catalog
import MetadataStore

/// Keeps the ``Roster`` in the metadata store.
package struct RosterStore: Sendable {
  package static let root: String = "/members/"
  static let records: String = root + "known/"
  static let presences: String = root + "running/"
  private static let counts: String = root + "counts"
  private static let troubles: String = root + "troubles"

  private let store: any MetadataStore

  package init(_ store: any MetadataStore) { self.store = store }

  package func read() async throws -> Roster {
    var roster = Roster()
    for record in try await store.list(prefix: Self.root) {
      if record.key.hasPrefix(Self.records) {
        roster.records[String(record.key.dropFirst(Self.records.count))] = try Self.decode(record) as Roster.Record
      } else if record.key.hasPrefix(Self.presences) {
        roster.presences[String(record.key.dropFirst(Self.presences.count))] =
          try Self.decode(record) as Roster.Presence
      } else if record.key == Self.counts {
        roster.counts = try Self.decode(record)
      } else if record.key == Self.troubles {
        roster.troublesSinceMs = try Self.decode(record)
      }
    }
    return roster
  }

  package func expect(_ counts: [Member.Kind: Int]) async throws {
    guard counts[.etcd] == nil, counts.values.allSatisfy({ (0...10_000).contains($0) }) else {
      throw MemberError("invalid member count: expected 0 to 10000 bookies, brokers or proxies")
    }
    try await store.update(Self.counts) { record in
      let before: [Member.Kind: Int] = try record.map(Self.decode) ?? [:]
      return try PolicyJSON.encode(before.merging(counts) { _, new in new })
    }
  }

  /// Also lowers an expected count that included the member.
  package func remove(_ member: Member, from list: MemberList) async throws {
    switch member.kind {
    case .etcd: throw MemberError("\(member.name) is an etcd member; use `meridian etcd replace`")
    case .bookie: throw MemberError("\(member.name) is a bookie; use `meridian ledgers decommission`")
    case .broker, .proxy: break
    }
    guard member.state == .missing else {
      throw MemberError(
        "\(member.kind) \(member.name) is running; stop it first, or wait until its session has expired")
    }
    let count: Int? = try await read().counts[member.kind]
    try await forget(member.key)
    if let count, count >= list.members.count(where: { $0.kind == member.kind }) {
      try await expect([member.kind: count - 1])
    }
  }

  package func forget(_ key: String) async throws { try await store.delete(Self.records + key) }

  /// ``Roster/troublesSinceMs``, without the rest of the roster.
  package func readTroubles() async throws -> [String: Int64] {
    guard let record = try await store.get(Self.troubles) else { return [:] }
    return try Self.decode(record)
  }

  package func save(troubles: [String: Int64]) async throws {
    try await store.put(Self.troubles, PolicyJSON.encode(troubles))
  }

  static func decode<Value: Decodable>(_ record: MetadataRecord) throws -> Value {
    try PolicyJSON.decode(Value.self, from: record.value, what: "record at \(record.key)")
  }
}
