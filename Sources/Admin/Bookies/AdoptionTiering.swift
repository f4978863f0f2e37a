import Bytes
import Catalog
import Ledgers
import TopicLog

/// Decides whether a topic can have offloaded ledgers that an adoption has not found.
struct AdoptionTiering: Sendable {
  /// The ensemble size and quorums of a topic that has an offload policy; nil for any other topic.
  typealias Policies = @Sendable (TopicName) -> PersistencePolicies?

  /// Nil in a bookie's process, which knows neither the policies nor the stores.
  let archive: ArchiveSearch?
  let policies: Policies

  /// A directory that is not mounted looks empty, so a policy counts even without copies.
  func mayHaveOffloaded(_ topic: TopicName) -> Bool {
    guard let archive else { return true }
    let log: Name = Name(topic.storagePath)
    return policies(topic) != nil || archive.listing.copies.contains { Name($0.topic) == log }
  }

  /// Nothing refers to a topic's last ledger after a restore: the record, the cursors and the snapshot are older, and a topic
  /// creates the next ledger only for its next message. But ledgers leave the bookies in order, so none is missing after one
  /// that all its bookies still have.
  func endWarnings(of topic: TopicName, among all: [OrphanSearch.Found]) -> [String] {
    let newest: OrphanSearch.Found? = all.last { $0.owner == topic }
    guard mayHaveOffloaded(topic), newest.map({ isOnAllBookies($0, of: topic) }) != true else { return [] }
    let place: String = newest.map { "ledger \($0.report.ledgerId)" } ?? "the ledgers that it lists"
    return [
      "could not check whether \(topic) had messages after \(place), because an offloaded ledger that is missing from "
        + "tiered storage leaves no trace. Compare the last messages with the producers' records or, if the topic is "
        + "replicated, run `meridian verify \(topic.partitionedTopic)`"
    ]
  }

  private func isOnAllBookies(_ found: OrphanSearch.Found, of topic: TopicName) -> Bool {
    guard let orphan: OrphanedLedger = found.orphan else { return found.report.hasMetadata }
    guard let persistence: PersistencePolicies = policies(topic) else { return found.spare == nil }
    // Entries are striped, so a short ledger does not reach its whole ensemble.
    let reached: Int64 = orphan.lastEntry + Int64(persistence.bookkeeperWriteQuorum)
    return Int64(orphan.bookies.count) >= min(Int64(persistence.bookkeeperEnsemble), reached)
  }
}
