import Catalog
import Ledgers
import MetadataStore
import Schemas

/// Finds the messages of an adoption whose schema version stands for another schema in the adopting topic.
struct SchemaReuse: Sendable {
  /// For each version in a ledger, when its last message was stored.
  typealias Uses = [Int64: Int64]

  /// One broker's clock dates a version, and another's its messages.
  private static let clockToleranceMs: Int64 = 5000

  /// About the ledgers to attach.
  private(set) var refusals: [String] = []
  /// About the ledgers that the topic already lists, and the versions that it lacks.
  private(set) var warnings: [String] = []
  /// Whether the topic could still give the number of a used version to a new schema.
  private(set) var hasFreeNumbers: Bool = false

  /// - Parameter owners: the ledgers to attach, each with the topic that it was written to.
  init(
    _ uses: [LedgerID: Uses], in topic: TopicName, attaching owners: [LedgerID: TopicName],
    _ metadata: any MetadataStore
  ) async throws {
    guard !uses.isEmpty else { return }
    let registry: SchemaRegistry = SchemaRegistry(metadata: metadata)
    let last: Int64 = try await registry.allVersions(topic).last?.version ?? -1
    var missing: Set<Int64> = []
    for (ledger, versions) in uses.sorted(by: { $0.key < $1.key }) {
      for (version, storedAtMs) in versions.sorted(by: { $0.key < $1.key }) {
        guard let present: SchemaRecord = try await registry.get(topic, version: version) else {
          if version > last { hasFreeNumbers = true }
          if owners[ledger] != nil, missing.insert(version).inserted {
            warnings.append(
              "ledger \(ledger) uses schema version \(version), which \(topic) does not have: consumers with a schema "
                + "can fail on those messages, so read them without one")
          }
          continue
        }
        // An alias is derived from its schema, and is created after the messages.
        guard present.aliasOf == nil else { continue }
        let original: SchemaRecord? = try await registry.get(owners[ledger] ?? topic, version: version)
        if let original, original.schema == present.schema,
          original.timestampMs <= storedAtMs &+ Self.clockToleranceMs
        {
          continue
        }
        let fact: String = "\(ledger) uses schema version \(version), which may be another schema in \(topic)"
        if owners[ledger] == nil {
          warnings.append("consumers can misread messages: ledger \(fact), because it was registered after them")
        } else {
          refusals.append("Ledger \(fact)")
        }
      }
    }
  }

  func refusal(adopting source: TopicName) -> String? {
    refusals.first.map {
      "\($0), so consumers could misread its messages. Adopt it into a new topic, and read it there without a schema: "
        + "meridian ledgers adopt NAME --of \(source). With --allow-loss, it is attached anyway"
    }
  }
}
