import Bookie
import MetadataStore
import Telemetry

/// Reports at startup that a standalone region's metadata is older than its bookies.
///
/// The metadata store refuses to open if it detects a loss itself. It cannot after a restore, or in data of an earlier release.
enum LostMetadataCheck {
  static func run(_ bookies: [Bookie], metadata: any MetadataStore, logger: Logger) async throws {
    let prefix = "/ledgers/"
    let newest = try await metadata.keys(prefix: prefix).compactMap { Int64($0.dropFirst(prefix.count)) }.max() ?? 0
    // The first release, whose ledgers have lower ids, did not record deletions.
    let oldest = max(newest + 1, LedgerNumbers.range(incarnation: 0).lowerBound)
    let newer = Set(
      bookies.flatMap { bookie in bookie.ledgerIDs.filter { $0 >= oldest && (bookie.ledger($0)?.lastEntry ?? -1) >= 0 }
      })
    let missing = newer.subtracting(try await DeletedLedgers.among(newer, in: metadata))
    guard !missing.isEmpty else { return }
    logger.critical(
      "METADATA IS MISSING: the bookies hold ledgers that are newer than the metadata, so acknowledged messages are "
        + "missing from their topics; the ledgers are kept: list them with `meridian ledgers orphaned` and re-attach "
        + "them with `meridian ledgers adopt` (docs/guides/back-up-metadata.md#recover-without-a-backup)",
      metadata: ["ledgers": "\(missing.count)"])
    // A collection reports the orphans; it does not delete them.
    for bookie in bookies { try await bookie.collectGarbage() }
  }
}
