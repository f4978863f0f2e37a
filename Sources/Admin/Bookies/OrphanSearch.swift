import HTTP
import Bytes
import Catalog
import EventLoops
import Ledgers
import MetadataStore
import TopicLog

/// Looks for ledgers that belong to nobody: bookies hold them and no metadata name them, or metadata name them and their topic
/// does not.
struct OrphanSearch: Sendable {
  /// A ledger that was found.
  struct Found: Sendable {
    var report: OrphanReport
    /// What bookies hold; nil: it has metadata.
    var orphan: OrphanedLedger?
    /// Set if only tiered storage has all of it.
    var copy: ArchivedLedger?
    /// The copy in tiered storage of a ledger whose first and last entries the bookies have.
    var spare: ArchivedLedger?
    /// Set if there is such a copy, but it is unreadable.
    var doubt: String?

    /// The topic that wrote it, if that is known.
    var owner: TopicName? { report.topic.flatMap { try? TopicName($0) } }
  }

  let operations: LedgerOperator
  /// A younger ledger may be on its way into its topic's record.
  var graceMs: Int64 = 60_000
  /// Nil in a bookie's process.
  var archive: ArchiveSearch?

  /// All of them, in the order of their ids.
  func all() async throws -> [Found] {
    var found: [Found] = []
    for orphan in try await operations.orphanedLedgers() { found.append(try await look(at: orphan)) }
    found += try await unlisted()
    var copies: [LedgerID: Found] = try await archive?.orphans(in: operations.metadata) ?? [:]
    for (index, report) in found.map(\.report).enumerated() where report.hasMessages != false {
      guard let stored: Found = copies[report.ledgerId],
        report.topic == nil || report.topic.map({ Name($0) }) == stored.report.topic.map({ Name($0) })
      else { continue }
      copies[report.ledgerId] = nil
      // Bookies delete an offloaded ledger one by one, so they may have only a fragment.
      if report.problem != nil || report.entries < stored.report.entries {
        found[index] = stored
      } else {
        (found[index].spare, found[index].report.topic) = (stored.copy, stored.report.topic)
        found[index].doubt = stored.report.problem.map { ArchiveSearch.doubt(of: report.ledgerId, $0) }
      }
    }
    return (found + copies.values).sorted { $0.report.ledgerId < $1.report.ledgerId }
  }

  /// The ledger's copy in tiered storage if the bookies lack any of its entries. This reads them all.
  func completed(_ found: Found) async throws -> Found {
    guard let archive, let spare: ArchivedLedger = found.spare else { return found }
    let isWhole: Bool
    if let orphan: OrphanedLedger = found.orphan {
      isWhole = try await operations.firstMissingEntry(of: orphan, through: spare.entries - 1) == nil
    } else {
      isWhole = try await LedgerRemains(of: spare.ledgerID, operations) == .whole
    }
    return isWhole ? found : await archive.look(at: spare) ?? found
  }

  /// Whether the bookies lack an entry that its writer is known to have had confirmed. This reads them all.
  func isFragment(_ found: Found) async throws -> Bool {
    guard let orphan: OrphanedLedger = found.orphan, found.report.problem == nil else { return false }
    let confirmed: EntryID = try await operations.end(of: orphan, fences: false).acknowledged
    return try await operations.firstMissingEntry(of: orphan, through: confirmed) != nil
  }

  /// A quick lower bound of the ledgers without metadata that may have messages. Every restore leaves cursor ledgers behind.
  func countWithMessages() async throws -> Int {
    let limit: Int = 200
    let orphans: [OrphanedLedger] = try await operations.orphanedLedgers(upTo: limit)
    var count: Int = 0
    for orphan in orphans where count < 10 && orphan.lastEntry >= 0 {
      let report: OrphanReport = try await look(at: orphan).report
      // Each further read could wait for the same bookie.
      guard report.problem == nil else { return count + 1 }
      if report.hasMessages == true { count += 1 }
    }
    return orphans.count < limit ? count : max(count, 1)
  }

  private func look(at orphan: OrphanedLedger) async throws -> Found {
    var report = OrphanReport(
      ledgerId: orphan.ledgerID, entries: orphan.lastEntry + 1, bookies: orphan.bookies, hasMetadata: false)
    do {
      let entries = try await operations.read(orphan.lastEntry > 0 ? [0, orphan.lastEntry] : [0], of: orphan)
      report.describe(first: entries[0], last: entries[orphan.lastEntry])
      if entries[0] == nil, report.hasMessages != false {
        report.problem = "No bookie has its first entry, which names its topic. The ledger may have been trimmed."
      }
    } catch let error as LedgerError {
      report.problem = "\(error)"
    }
    return Found(report: report, orphan: orphan)
  }

  /// Ledgers whose metadata name a topic that does not have them.
  private func unlisted() async throws -> [Found] {
    var found: [Found] = []
    var known: [Name: Set<LedgerID>] = [:]
    let nowMs = WallClock.nowMs()
    var after: LedgerID?
    repeat {
      let page = try await operations.list(after: after, limit: 1_000)
      for ledger in page.ledgers {
        guard let log = ledger.customMetadata["pulsar/managed-ledger"], ledger.customMetadata["pulsar/cursor"] == nil,
          nowMs - ledger.createdMs >= graceMs, ledger.lastEntry != -1
        else { continue }
        if known[Name(log)] == nil { known[Name(log)] = try await self.ledgers(of: log) }
        guard known[Name(log)]?.contains(ledger.ledgerID) == false else { continue }
        // The topic may have changed since its record was read.
        guard try await !self.ledgers(of: log).contains(ledger.ledgerID) else { continue }
        if let ledger = try await look(at: ledger, of: log) { found.append(ledger) }
      }
      after = page.next
    } while after != nil
    return found
  }

  private func ledgers(of log: String) async throws -> Set<LedgerID> {
    guard let found = try await TopicLog.ledgers(of: log, in: operations.metadata) else { return [] }
    return Set(found.log + found.condemned)
  }

  /// Nil if the ledger is empty, or gone.
  private func look(at ledger: LedgerSummary, of log: String) async throws -> Found? {
    var report = OrphanReport(
      ledgerId: ledger.ledgerID, topic: Self.topic(ofLog: log), entries: (ledger.lastEntry ?? -1) + 1,
      length: ledger.length, bookies: Set(ledger.segments.flatMap(\.ensemble)).sorted(), hasMetadata: true)
    do {
      let first = try await operations.read(ledger.ledgerID, from: 0, through: 0).first
      var last = first
      if let end = ledger.lastEntry, end > 0 {
        last = try await operations.read(ledger.ledgerID, from: end, through: end).last
      }
      report.describe(first: first, last: ledger.lastEntry == nil ? nil : last)
    } catch LedgerError.noSuchEntry, LedgerError.noSuchLedger {
      return nil
    } catch let error as LedgerError {
      report.problem = "\(error)"
    }
    return Found(report: report)
  }

  /// The name of the topic whose log is kept as `tenant/namespace/domain/encoded topic`.
  static func topic(ofLog log: String) -> String? {
    let parts = log.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
    guard parts.count == 4, let name = PercentCoding.decode(parts[3]) else { return nil }
    return "\(parts[2])://\(parts[0])/\(parts[1])/\(name)"
  }
}
