import Catalog
import MetadataStore
import TopicLog

/// Refuses an adoption that would leave messages where the consumers of a partitioned topic do not read them.
///
/// The operator restores the partition count, because the ledgers give only a lower bound.
struct AdoptionPartitions: Sendable {
  /// The topics that have orphaned ledgers.
  private let owners: [TopicName]
  private let metadata: any MetadataStore

  init(among orphans: [OrphanSearch.Found], _ metadata: any MetadataStore) {
    owners = orphans.compactMap { found in found.report.topic.flatMap { try? TopicName($0) } }
    self.metadata = metadata
  }

  /// Call it if `source` has nothing to adopt. That must not look like an intact topic if its partitions were meant.
  func requireNoPartitions(of source: TopicName, adoptingInto topic: TopicName) async throws {
    guard source.partition == nil else { return }
    let present: Int = try await count(of: source)
    let needed: Int = max(present, orphanedCount(of: source))
    guard needed > 0 else { return }
    var steps: [String] = ["The ledgers of \(source) belong to its partitions"]
    if topic == source, present < needed { steps.append(try await remedy(for: source, from: present, to: needed)) }
    let target: String = topic == source ? "" : "\(topic)-N --of "
    steps.append("For each N from 0 to \(needed - 1), run `meridian ledgers adopt \(target)\(source)-partition-N`")
    throw AdminFailure(409, steps.joined(separator: ". "))
  }

  /// Call it before `topic` gets ledgers.
  func requireReadable(_ topic: TopicName) async throws {
    let whole: TopicName = topic.partitionedTopic
    let present: Int = try await count(of: whole)
    guard let index: Int = topic.partition else {
      guard present > 0 else { return }
      throw AdminFailure(
        409, "\(topic) is partitioned: adopt the ledgers into one of its partitions, or into a different topic")
    }
    // All partitions must exist first: one that is added later inherits the subscription that its adoption creates.
    let needed: Int = max(Self.count(including: index), orphanedCount(of: whole))
    guard present < needed else { return }
    let steps: String = try await remedy(for: whole, from: present, to: needed)
    throw AdminFailure(409, "\(steps). Then repeat this command")
  }

  private func remedy(for whole: TopicName, from present: Int, to needed: Int) async throws -> String {
    let verb: String = present > 0 ? "update" : "create"
    let command: String =
      "`meridian topics \(verb)-partitioned-topic \(whole) --partitions \(needed)`, or use the former count if it was "
      + "higher: partitions without messages leave no ledgers"
    let fact: String = "\(whole) needs at least \(needed) partitions, but"
    if present > 0 { return "\(fact) has \(present). Run \(command)" }
    guard try await TopicLog.ledgers(of: whole.storagePath, in: metadata) != nil else {
      return "\(fact) does not exist. Run \(command)"
    }
    return "\(fact) exists as a non-partitioned topic. To keep that topic, adopt each partition into a different one: "
      + "`meridian ledgers adopt NAME --of \(whole)-partition-N`. Otherwise, consume its messages, stop its clients, and "
      + "run `meridian topics delete \(whole)` and \(command)"
  }

  /// 0 if the topic is not partitioned.
  private func count(of whole: TopicName) async throws -> Int {
    guard let record: MetadataRecord = try await metadata.get(PolicyKey.partitionedTopic(whole).path) else { return 0 }
    let stored: PartitionedTopicMetadata = try PolicyJSON.decodeStored(
      PartitionedTopicMetadata.self, from: record.value, at: record.key)
    return stored.deleted ? 0 : stored.partitions
  }

  private func orphanedCount(of whole: TopicName) -> Int {
    let last: Int? = owners.filter { $0.partitionedTopic == whole }.compactMap(\.partition).max()
    return last.map { Self.count(including: $0) } ?? 0
  }

  private static func count(including index: Int) -> Int { min(index, Int.max - 1) + 1 }
}
