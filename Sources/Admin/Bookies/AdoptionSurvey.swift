import Bytes
import Catalog
import EventLoops
import Ledgers
import MetadataStore
import PulsarWire
import Schemas
import TopicLog
import Transactions

/// Decides the transactions of one adoption from the ledgers of all topics. Only ``store()`` changes anything.
struct AdoptionSurvey: Sendable {
  private struct Source: Sendable {
    let id: LedgerID
    let log: Name
    let place: TransactionTrail.Place
    var orphan: OrphanedLedger?
    var closedAtMs: Int64?
    var isOffloaded: Bool = false
    var copy: ArchivedLedger?
  }

  private let operations: LedgerOperator
  private let log: Name
  private let archive: ArchiveSearch?
  private let addsLedgers: Bool
  private let isDonor: Bool
  private let startedAtMs: Int64 = WallClock.nowMs()
  private var trails: [TransactionID: TransactionTrail] = [:]
  private var verdicts: [AdoptionVerdict] = []
  private var newVerdicts: [AdoptionVerdict] = []
  /// When each log last adopted ledgers, or was asked to review its transactions.
  private var reviewedAtMs: [Name: Int64] = [:]
  private var unreadable: [(source: Source, reason: String)] = []
  private var hasCommit: Bool = false
  private var hasTrimmedNeighbor: Bool = false
  /// The transactions whose commit may be in an unreadable ledger. ``store()`` aborts them in all topics.
  private(set) var unknown: [TransactionID] = []
  /// Of the topic's own ledgers.
  private(set) var schemaUses: [LedgerID: SchemaReuse.Uses] = [:]

  /// - Parameter chosen: the ledgers to adopt. Without any, the transactions of the topic's present log are decided.
  /// - Parameter isDonor: whether they go to another topic.
  init(
    of topic: TopicName, adopting chosen: [OrphanSearch.Found], among all: [OrphanSearch.Found],
    _ operations: LedgerOperator, archive: ArchiveSearch?, isDonor: Bool
  ) async throws {
    (self.archive, addsLedgers, self.isDonor) = (archive, !chosen.isEmpty, isDonor)
    (self.operations, log) = (operations, Name(topic.storagePath))
    let record: MetadataRecord? = try await operations.metadata.get(TopicLog.Outline.root + topic.storagePath)
    var own: [Source] = try record.map { Self.sources(of: try TopicLog.Outline($0)) } ?? []
    // The ledger that was open at the backup has newer entries too.
    if let first: LedgerID = chosen.first?.report.ledgerId { own = own.filter { $0.id < first }.suffix(1) }
    own += chosen.map {
      Source(id: $0.report.ledgerId, log: Name(topic.storagePath), place: .orphaned, orphan: $0.orphan, copy: $0.copy)
    }
    for source in own { try await read(source, addsTransactions: true) }
    if let failed = unreadable.first(where: { $0.source.place == .orphaned }) {
      throw AdminFailure(503, "Ledger \(failed.source.id) is currently unreadable. \(failed.reason)")
    }
    guard let startMs: Int64 = trails.values.map(\.startMs).min() else { return }
    // Those of the topic's offloaded ledgers that may have a commit are read from tiered storage below.
    let known: Set<LedgerID> = Set(own.map(\.id)).subtracting(unreadable.map(\.source).filter(\.isOffloaded).map(\.id))
    unreadable.removeAll { $0.source.isOffloaded }
    let orphans: [Source] = sources(ofOthers: all)
    for source in try await listedLedgers(near: topic.namespace) + orphans
    where !known.contains(source.id) && source.closedAtMs ?? .max >= startMs {
      try await read(source, addsTransactions: false)
    }
    try await decide()
  }

  var refusals: [String] { [unknownOutcomes, splitCommits].compactMap { $0 } }

  /// The topic then lacks entries that a standby has, and its repair from there replaces the commit with the standby's abort.
  private var splitCommits: String? {
    let count: Int = newVerdicts.count { $0.outcome == .committed && trails[$0.id]?.splitsReplicatedCommit == true }
    guard count > 0 else { return nil }
    return
      "--of would split \(count) committed transaction\(count == 1 ? "" : "s") between two topics, and a failover or a repair from "
      + "a standby could then lose the first part. Adopt the ledgers into their own topic, or add --allow-loss"
  }

  private var unknownOutcomes: String? {
    guard !unknown.isEmpty,
      let (source, reason) = unreadable.max(by: { $0.source.closedAtMs ?? .max < $1.source.closedAtMs ?? .max })
    else { return nil }
    let more: String = unknown.count > 20 ? " and \(unknown.count - 20) more" : ""
    let remedy: String = source.isOffloaded ? "Check its namespace's offload policy and store" : "Start its bookies"
    return
      "The outcome of these transactions is unknown: \(unknown.prefix(20).map(\.description).joined(separator: ", "))\(more). "
      + "Ledger \(source.id) may have their commit, and is unreadable: \(reason) \(remedy), or add --allow-loss to abort them in all topics"
  }

  /// Describes the committed transactions whose first entries were trimmed. It reads the topics' present records.
  func trimmedParts() async throws -> [String] {
    let aborted: Set<TransactionID> = Set((verdicts + newVerdicts).filter { $0.outcome != .committed }.map(\.id))
    var losses: [String] = []
    for name in Set(correctedLogs + (addsLedgers ? [log] : [])).sorted() {
      guard let record: MetadataRecord = try await operations.metadata.get(TopicLog.Outline.root + name.text) else {
        continue
      }
      let trimmed: Position = try TopicLog.Outline(record).trimmedThrough
      var ids: [TransactionID] = []
      for (id, trail) in trails where !aborted.contains(id) {
        if let start: Position = trail.missingStart(in: name), start <= trimmed { ids.append(id) }
      }
      guard !ids.isEmpty else { continue }
      let topic: String = OrphanSearch.topic(ofLog: name.text) ?? name.text
      let listed: String = ids.sorted().prefix(20).map(\.description).joined(separator: ", ")
      let more: String = ids.count > 20 ? " and \(ids.count - 20) more" : ""
      losses.append(
        "\(topic) has deleted the first entries of these committed transactions, possibly undelivered: \(listed)\(more)"
      )
    }
    return losses
  }

  var warnings: [String] { unconfirmedCommits + standbyWarnings }

  /// A verdict is not replicated.
  private var standbyWarnings: [String] {
    let logs: [Name] = newVerdicts.filter { $0.outcome == .committed }.flatMap {
      trails[$0.id]?.logsAtRiskInStandbys ?? []
    }
    let topics: [String] = Set(logs).sorted().compactMap { OrphanSearch.topic(ofLog: $0.text) }
    guard !topics.isEmpty else { return [] }
    return [
      "a standby may hide transactions that are committed here. After the last adoption, run `meridian verify`. Unless its "
        + "verdict is EQUAL, run `meridian replication refill TOPIC --region STANDBY --replace` for all of these topics: "
        + topics.joined(separator: ", ")
    ]
  }

  /// A part that was aborted and trimmed leaves no trace, and only the application knows which commits were in progress.
  private var unconfirmedCommits: [String] {
    guard hasCommit, hasTrimmedNeighbor else { return [] }
    return [
      "Check the results of any commit that was not confirmed when the metadata was lost: "
        + "another topic may have aborted and trimmed its part since the restore"
    ]
  }

  /// The topics that follow a verdict without adopting a ledger.
  var correctedTopics: [String] { correctedLogs.compactMap { OrphanSearch.topic(ofLog: $0.text) } }

  /// The other topics whose orphaned ledgers have parts of committed transactions.
  var incompleteTopics: [String] {
    Set(trails.values.flatMap(\.incompleteLogs)).subtracting([log]).sorted().compactMap {
      OrphanSearch.topic(ofLog: $0.text)
    }
  }

  /// Call it before the ledgers are attached. It can be repeated.
  func store() async throws {
    for verdict in newVerdicts {
      do { try await operations.metadata.put(verdict.key, verdict.encoded(), expected: .absent) } catch MetadataError
        .versionMismatch
      {
        // The verdict of a concurrent adoption stands.
      }
    }
    for log in correctedLogs { try await TopicLog.requestReview(of: log.text, in: operations.metadata) }
  }

  private var correctedLogs: [Name] {
    var logs: Set<Name> = []
    for verdict in verdicts {
      logs.formUnion(
        trails[verdict.id]?.logs(toCorrectTo: verdict.outcome).filter { reviewedAtMs[$0] ?? 0 < verdict.atMs } ?? [])
    }
    for verdict in newVerdicts { logs.formUnion(trails[verdict.id]?.logs(toCorrectTo: verdict.outcome) ?? []) }
    return logs.sorted()
  }

  private mutating func decide() async throws {
    verdicts = try await operations.metadata.list(prefix: AdoptionVerdict.root).map {
      try AdoptionVerdict(decoding: $0.value)
    }
    let decided: Set<TransactionID> = Set(verdicts.map(\.id))
    let blindThroughMs: Int64 = unreadable.map { $0.source.closedAtMs ?? .max }.max() ?? .min
    for (id, trail) in trails where !decided.contains(id) {
      if let verdict: AdoptionVerdict = trail.verdict(on: id, nowMs: startedAtMs) {
        newVerdicts.append(verdict)
      } else if trail.mayBeCommitted, blindThroughMs >= trail.startMs {
        unknown.append(id)
        newVerdicts.append(AdoptionVerdict(id, .aborted, atMs: startedAtMs))
      }
    }
    unknown.sort()
  }

  // MARK: Ledgers

  /// A restored record may not say that its topic has had transactions, so all topics of the namespace count.
  private mutating func listedLedgers(near namespace: NamespaceName) async throws -> [Source] {
    var (sources, page): ([Source], [MetadataRecord]) = ([], [])
    repeat {
      page = try await operations.metadata.list(prefix: TopicLog.Outline.root, after: page.last?.key, limit: 256)
      for outline in try page.map(TopicLog.Outline.init)
      where outline.hasTransactions || outline.name.hasPrefix("\(namespace)/") {
        reviewedAtMs[Name(outline.name)] = outline.adoptionTimes.values.max()
        if Name(outline.name) != log, outline.trimmedThrough != .earliest { hasTrimmedNeighbor = true }
        sources += Self.sources(of: outline)
      }
    } while !page.isEmpty
    return sources
  }

  private static func sources(of outline: TopicLog.Outline) -> [Source] {
    outline.ledgers.map {
      Source(
        id: $0.id, log: Name(outline.name), place: outline.adoptionTimes[$0.id] == nil ? .listed : .adopted,
        closedAtMs: $0.closedAtMs, isOffloaded: $0.isOffloaded)
    }
  }

  private func sources(ofOthers orphans: [OrphanSearch.Found]) -> [Source] {
    orphans.filter { $0.report.hasMessages != false }.map { found in
      // A ledger that names no valid topic, or that this adoption omits, has evidence but belongs to no log.
      let owner: Name = Name(found.report.topic.flatMap { try? TopicName($0) }?.storagePath ?? "")
      return Source(
        id: found.report.ledgerId, log: owner == log ? Name("") : owner, place: .orphaned, orphan: found.orphan,
        isOffloaded: found.report.store != nil, copy: found.copy ?? found.spare)
    }
  }

  private mutating func read(_ source: Source, addsTransactions: Bool) async throws {
    var pages: LedgerPages = LedgerPages(source.id, orphan: source.orphan, operations)
    do {
      if let archive, let copy: ArchivedLedger = try await storedCopy(of: source, isNeeded: !addsTransactions) {
        var next: EntryID = 0
        while next < copy.entries {
          let page: [LedgerEntry] = try await archive.read(copy, from: next, maxEntries: 1024)
          for entry in page { add(entry, of: source, addsTransaction: addsTransactions) }
          next += EntryID(max(1, page.count))
        }
        return
      }
      while let page: [LedgerEntry] = try await pages.next() {
        for entry in page { add(entry, of: source, addsTransaction: addsTransactions) }
      }
    } catch LedgerError.noSuchLedger {
      // What retention has removed does not count.
      if source.isOffloaded { unreadable.append((source, "It is only in tiered storage.")) }
    } catch let error as LedgerError {
      unreadable.append((source, "\(error)"))
    }
  }

  /// A restored record may not say that a ledger has moved to tiered storage.
  /// - Parameter isNeeded: whether to read it even if the record says so. A topic's whole history would take too long.
  private func storedCopy(of source: Source, isNeeded: Bool) async throws -> ArchivedLedger? {
    guard source.place != .orphaned, let archive,
      let listed: ArchivedLedger = archive.listing.copies.first(where: { $0.ledgerID == source.id })
    else { return source.copy }
    if source.isOffloaded, !isNeeded, try await LedgerRemains(of: source.id, operations) == .whole { return nil }
    return await archive.look(at: listed)?.copy
  }

  private mutating func add(_ stored: LedgerEntry, of source: Source, addsTransaction: Bool) {
    // A topic's replay skips what it cannot parse too.
    guard let header = try? EntryHeader.parse(stored.payload), let broker = header.brokerEntryMetadata,
      addsTransaction || broker.transaction != nil, let metadata = try? MessageMetadataView(header.metadata)
    else { return }
    if addsTransaction, let storedAtMs: Int64 = broker.brokerTimestampMs, let bytes = metadata.schemaVersion,
      let version: Int64 = SchemaRecord.version(of: bytes.readableBytesView)
    {
      schemaUses[source.id, default: [:]][version] = storedAtMs
    }
    guard let id = broker.transaction, !broker.isVoid, addsTransaction || trails[id] != nil else { return }
    let record: TransactionRecord? = metadata.markerType.flatMap {
      TransactionRecord(decoding: header.payload, markerType: $0)
    }
    if case .marker(let marker)? = record, marker.outcome == .committed, broker.origin == nil { hasCommit = true }
    let entry: TransactionTrail.Entry = TransactionTrail.Entry(
      record, isLocal: broker.origin == nil, storedAtMs: broker.brokerTimestampMs ?? 0,
      epoch: broker.isAtomic ? broker.publishEpoch : nil)
    let donor: Name? = isDonor ? log : nil
    trails[id, default: TransactionTrail(donor: donor)].add(entry, of: source.log, in: source.place)
  }
}
