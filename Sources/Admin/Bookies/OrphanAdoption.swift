import Catalog
import Bytes
import Compaction
import EventLoops
import Ledgers
import MetadataStore
import PulsarWire
import TopicLog

/// Gives ledgers that are nobody's to a topic: whole, in order, and so that no message is there twice. What exists is not
/// replaced.
struct OrphanAdoption: Sendable {
  /// What was given to a topic, or would be.
  struct Outcome: Encodable, Sendable {
    struct Ledger: Encodable, Sendable {
      var ledgerId: LedgerID
      var entries: Int64
      var length: Int64
    }

    var topic: String
    var ledgers: [Ledger]
    /// The subscription that keeps them, and from which they can be read.
    var subscription: String
    var dryRun: Bool
    /// The topics that must be reloaded, because a transaction now ends differently there.
    var correctedTopics: [String]
    /// Those whose orphaned ledgers have other parts of committed transactions.
    var incompleteTopics: [String]
    /// The transactions that are aborted because their outcome is unknown.
    var abortedTransactions: [String]
    /// The ledgers that the topic listed, but that no longer exist.
    var droppedLedgers: [LedgerID]
    /// Those that it listed on the bookies, but that only tiered storage has.
    var offloadedLedgers: [LedgerID]
    var warnings: [String]
  }

  struct Part {
    var found: OrphanSearch.Found
    var last: EntryID
    var length: Int64
    /// Whether entries that follow a missing one are left out.
    var isCutOff: Bool = false
    /// How many of its entries other regions have resent.
    var repeated: Int64 = 0
    var id: LedgerID { found.report.ledgerId }
  }

  let search: OrphanSearch
  let topic: TopicName
  let subscription: String
  let isDryRun: Bool
  let allowsLoss: Bool
  let offloaded: ResentEntries.Reader
  var tieredPolicies: AdoptionTiering.Policies = { _ in nil }

  private var operations: LedgerOperator { search.operations }
  private var tiering: AdoptionTiering { AdoptionTiering(archive: search.archive, policies: tieredPolicies) }
  private var repeats: AdoptionRepeats {
    AdoptionRepeats(search: search, topic: topic, isDryRun: isDryRun, offloaded: offloaded)
  }

  /// - Parameters:
  ///   - source: the topic whose ledgers are meant.
  ///   - ids: the ledgers that are meant, whatever they say of themselves; nil: all of `source`.
  func run(of source: TopicName, only ids: Set<LedgerID>?) async throws -> Outcome {
    guard topic.isPersistent else {
      throw AdminFailure(400, "Cannot attach ledgers to \(topic), because it is a non-persistent topic")
    }
    guard try await operations.metadata.get("/admin/namespaces/\(topic.namespace)") != nil else {
      throw AdminFailure(404, "Namespace \(topic.namespace) does not exist: create it first")
    }
    var all: [OrphanSearch.Found] = try await search.all()
    var fragments: [LedgerID] = []
    for (index, found) in all.enumerated() where isMeant(found, source, ids) {
      all[index] = try await search.completed(found)
      // Without consent, `settle` refuses them.
      if allowsLoss, try await search.isFragment(all[index]) { fragments.append(found.report.ledgerId) }
    }
    let unchecked: [String] =
      ids == nil ? Self.warnings(ofUnnamed: all, source) + tiering.endWarnings(of: source, among: all) : []
    let repair: ChainRepair = try await ChainRepair(of: source, search, fences: !isDryRun) {
      source == topic ? try await offloaded($0) : nil
    }
    // An object's key and index name its topic, so no other topic can read it.
    let omitted: [OrphanReport] = all.filter {
      $0.report.store != nil && isMeant($0, source, ids) && $0.copy.map { Name($0.topic) } != Name(topic.storagePath)
    }.map(\.report)
    let omittedIDs: Set<LedgerID> = Set(omitted.map(\.ledgerId) + fragments)
    let chosen: [OrphanSearch.Found] = try await chosen(
      among: all.filter { !omittedIDs.contains($0.report.ledgerId) }, source, ids?.subtracting(omittedIDs))
    let partitions: AdoptionPartitions = AdoptionPartitions(among: all, operations.metadata)
    if !chosen.isEmpty {
      try await partitions.requireReadable(topic)
    } else if repair.isEmpty {
      try await partitions.requireNoPartitions(of: source, adoptingInto: topic)
    }
    if !chosen.isEmpty || repair.isEmpty,
      try await TopicLog.hasCursor(subscription, of: topic.storagePath, in: operations.metadata)
    {
      throw AdminFailure(
        409, "Subscription \(subscription) already exists on \(topic); choose another name with --subscription")
    }
    var losses: [String] = repair.refusals + chosen.compactMap(\.doubt)
    losses += fragments.map { "The bookies have only a part of ledger \($0), which is not attached" }
    for report in omitted {
      let reason: String = report.problem ?? "only its own topic can read it"
      losses.append("Ledger \(report.ledgerId) is only in tiered storage, and cannot be attached: \(reason)")
    }
    guard allowsLoss || losses.isEmpty else {
      throw AdminFailure(409, "\(Self.summary(of: losses)). Add --allow-loss to continue without those messages")
    }
    let survey: AdoptionSurvey = try await AdoptionSurvey(
      of: source, adopting: chosen, among: all, operations, archive: search.archive, isDonor: source != topic)
    let reuse: SchemaReuse = try await schemaReuse(in: survey, chosen, of: source)
    if reuse.hasFreeNumbers, !isDryRun { try await RestoreMark.renew(in: operations.metadata) }
    guard !chosen.isEmpty || !survey.correctedTopics.isEmpty || !repair.isEmpty else {
      let notes: [String] = losses + unchecked + repair.warnings + reuse.warnings + survey.warnings
      throw AdminFailure(404, (["No orphaned ledgers found for \(source)"] + notes).joined(separator: "; "))
    }
    if !allowsLoss {
      let forView: String? = try await viewRefusal(chosen, of: source)
      let refusals: [String] = survey.refusals + [forView, reuse.refusal(adopting: source)].compactMap { $0 }
      guard refusals.isEmpty else { throw AdminFailure(409, refusals.joined(separator: ". ")) }
    }
    var parts: [Part] = []
    for found in chosen {
      let part: Part = try await settle(found)
      if part.isCutOff {
        losses.append(
          "ledger \(part.id) lacks entry \(part.last + 1), so its later entries are left out: they were never "
            + "acknowledged, unless the bookies had begun to delete the ledger")
      }
      parts.append(part)
    }
    var gaps: [String] = []
    if ids == nil {
      let found: AdoptionGaps = try await AdoptionGaps(before: parts, of: source, repair, tiering, repeats)
      gaps = found.refusals
      losses += gaps + found.warnings
    } else {
      losses += try await AdoptionGaps.warnings(selecting: parts, among: all, of: source, repair, tiering, repeats)
    }
    let listed: [LedgerID] = try await repeats.listedLedgers()
    parts = try await repeats.withoutRepetition(parts, in: listed)
    try await repeats.requireOneCopy(parts, in: listed.filter { source == topic && !repair.dropped.contains($0) })
    guard allowsLoss || gaps.isEmpty else {
      throw AdminFailure(
        409,
        "\(Self.summary(of: gaps)). If the messages were offloaded, make the tiered storage available and set "
          + "its offload policies again. If they were trimmed or are lost, add --allow-loss to continue without them")
    }
    guard !parts.isEmpty || chosen.isEmpty || !repair.isEmpty else {
      let reason: String =
        "No ledgers to attach: every entry in these orphaned ledgers is also in a later ledger of the topic"
      throw AdminFailure(404, ([reason] + losses + unchecked).joined(separator: "; "))
    }
    let trimmed: [String] = try await survey.trimmedParts()
    guard allowsLoss || trimmed.isEmpty else {
      throw AdminFailure(
        409, trimmed.joined(separator: ". ") + ". Add --allow-loss to commit them without those entries")
    }
    losses += trimmed + AdoptionRepeats.warnings(ofRepeated: parts.reduce(0) { $0 + $1.repeated }, in: topic)
    let order: [String] = try await AdoptionOrder.warnings(attaching: parts.first?.found.report, to: topic, operations)
    if !isDryRun {
      // Checking the ledgers can take long. After this point, a refusal leaves changes behind.
      if !allowsLoss, let refusal = try await viewRefusal(chosen, of: source) { throw AdminFailure(409, refusal) }
      try await survey.store()
      if !repair.isEmpty {
        try await TopicLog.correct(
          source.storagePath, dropping: repair.dropped, moving: repair.moved, in: operations.metadata)
        // A bookie that has joined since the backup is unknown while it is down.
        for id in repair.dropped { try await operations.forget(id) }
      }
      try await give(parts, of: source)
      if let warning: String = await repeats.lateRepetition(of: parts, since: listed) { losses.append(warning) }
    }
    losses += await PassedLedgers(operations: operations, fences: !isDryRun).warnings(
      adopted: Dictionary([(topic, parts.map(\.id)), (source, repair.extended)], uniquingKeysWith: +),
      corrected: survey.correctedTopics)
    return Outcome(
      topic: topic.description,
      ledgers: parts.map { .init(ledgerId: $0.id, entries: $0.last + 1, length: $0.length) },
      subscription: subscription, dryRun: isDryRun, correctedTopics: survey.correctedTopics,
      incompleteTopics: survey.incompleteTopics, abortedTransactions: survey.unknown.map(\.description),
      droppedLedgers: repair.dropped, offloadedLedgers: repair.moved.map(\.ledgerID),
      warnings: losses + unchecked + repair.warnings + reuse.refusals + reuse.warnings + survey.warnings + order)
  }

  private static func summary(of losses: [String]) -> String {
    losses.prefix(10).joined(separator: ". ") + (losses.count > 10 ? " (and \(losses.count - 10) more)" : "")
  }

  /// Only its first entry names a ledger's topic.
  private static func warnings(ofUnnamed all: [OrphanSearch.Found], _ source: TopicName) -> [String] {
    let ids: [String] = all.map(\.report).filter { $0.topic == nil && $0.problem != nil }.map { "\($0.ledgerId)" }
    guard !ids.isEmpty else { return [] }
    let more: String = ids.count > 20 ? " and \(ids.count - 20) more" : ""
    return [
      "these ledgers may have messages of \(source), but their first entries are unreadable: "
        + "\(ids.prefix(20).joined(separator: ", "))\(more). Start any bookie that is down, and repeat the command"
    ]
  }

  private func schemaReuse(in survey: AdoptionSurvey, _ chosen: [OrphanSearch.Found], of source: TopicName)
    async throws -> SchemaReuse
  {
    var owners: [LedgerID: TopicName] = [:]
    for found in chosen { owners[found.report.ledgerId] = found.owner ?? source }
    let uses: [LedgerID: SchemaReuse.Uses] = survey.schemaUses.filter { source == topic || owners[$0.key] != nil }
    return try await SchemaReuse(uses, in: topic, attaching: owners, operations.metadata)
  }

  private func isMeant(_ found: OrphanSearch.Found, _ source: TopicName, _ ids: Set<LedgerID>?) -> Bool {
    guard let ids else { return found.report.topic.map { Name($0) } == Name(source.description) }
    return ids.contains(found.report.ledgerId)
  }

  private func chosen(among all: [OrphanSearch.Found], _ source: TopicName, _ ids: Set<LedgerID>?) async throws
    -> [OrphanSearch.Found]
  {
    let chosen = all.filter { isMeant($0, source, ids) }
    if let missing = ids?.subtracting(chosen.map(\.report.ledgerId)).min() {
      throw AdminFailure(404, "Ledger \(missing) is not orphaned")
    }
    for (one, next) in zip(chosen, chosen.dropFirst()) where one.report.ledgerId == next.report.ledgerId {
      throw AdminFailure(
        409,
        "Two different ledgers have the id \(one.report.ledgerId), on \(one.report.bookies) and on "
          + "\(next.report.bookies); one of them belongs to another cluster")
    }
    let highest = try await LedgerNumbers.highest(in: operations.metadata)
    for found in chosen {
      let id = found.report.ledgerId
      guard id < LedgerNumbers.end else {
        throw AdminFailure(
          409,
          "Ledger \(id) belongs to another cluster: its id is higher than any that this cluster has allocated, so newer ledgers would sort before it. List the ledgers to adopt explicitly and omit this one"
        )
      }
      if id > highest { try await requireNothing(before: id, source) }
      if let problem = found.report.problem {
        throw AdminFailure(503, "Ledger \(id) is currently unreadable. \(problem)")
      }
      guard found.report.hasMessages == true else {
        throw AdminFailure(409, "The first entry of ledger \(id) is not a Pulsar message")
      }
    }
    return chosen
  }

  /// A log is in the order of its ledgers' numbers. What this region has published since it was set up anew would be in front of
  /// older messages, which all of the topic's subscriptions and regions would be sent again.
  private func requireNothing(before id: LedgerID, _ source: TopicName) async throws {
    let listed = try await TopicLog.ledgers(of: topic.storagePath, in: operations.metadata)?.log ?? []
    for lower in listed where lower < id {
      guard try await repeats.front(of: lower, []) != nil else { continue }
      throw AdminFailure(
        409,
        "Ledger \(id) was created before this region was rebuilt, and would be ordered after newer messages that "
          + "\(topic) already has. Adopt it into a different topic: meridian ledgers adopt NAME --of \(source)")
    }
  }

  /// The next load compacts the log again from the first adopted ledger, which needs all later entries.
  private func viewRefusal(_ chosen: [OrphanSearch.Found], of source: TopicName) async throws -> String? {
    guard let first: LedgerID = chosen.first?.report.ledgerId,
      let log: StoredLog = try await StoredLog.read(name: topic.storagePath, metadata: operations.metadata),
      log.cursors[CompactionCursor.name] != nil, log.trimmedThrough.ledgerID >= first
    else { return nil }
    return viewRefusal(from: first, of: source)
  }

  private func viewRefusal(from first: LedgerID, of source: TopicName) -> String {
    "\(topic) is compacted and has deleted messages that followed ledger \(first), so it is unknown which of the ledger's keys "
      + "were deleted since. Adopt it into a different topic, and publish the values that you need again: meridian ledgers adopt "
      + "NAME --of \(source). With --allow-loss, it is attached, but the compacted view lacks its values and deletions"
  }

  /// Finds out where the ledger ends, and that all before is there.
  private func settle(_ found: OrphanSearch.Found) async throws -> Part {
    let id = found.report.ledgerId
    guard let orphan = found.orphan else {
      let known = Part(found: found, last: found.report.entries - 1, length: found.report.length ?? 0)
      if isDryRun || found.copy != nil { return known }
      let ledger = try await operations.recover(id)
      return Part(found: found, last: ledger.lastEntry ?? known.last, length: ledger.length ?? known.length)
    }
    let end = try await operations.end(of: orphan, fences: !isDryRun)
    var last = end.last
    if let missing = try await operations.firstMissingEntry(of: orphan, through: last) {
      // What was under way when its writer ended has gaps, as everywhere.
      last = missing - 1
    }
    guard last >= end.acknowledged else {
      throw AdminFailure(
        409,
        "No bookie has entry \(last + 1) of ledger \(id), which has entries up to at least \(end.acknowledged): start "
          + "the bookie that has it. If the ledger was trimmed or is lost, add --allow-loss to continue without it"
      )
    }
    return Part(
      found: found, last: last, length: try await repeats.length(of: orphan, through: last), isCutOff: last < end.last)
  }

  // MARK: Giving

  private func give(_ parts: [Part], of source: TopicName) async throws {
    // What is published next must be in a ledger with a higher number.
    if let last = parts.map(\.id).max() { try await LedgerNumbers.follow(last, in: operations.metadata) }
    for part in parts {
      guard let orphan = part.found.orphan else { continue }
      try await operations.adopt(
        orphan, through: part.last, length: part.length, createdMs: part.found.report.firstMs ?? WallClock.nowMs(),
        owner: topic.storagePath)
    }
    let ledgers = parts.map { (part: Part) -> TopicLog.AdoptedLedger in
      var ledger = TopicLog.AdoptedLedger(
        ledgerID: part.id, entries: part.last + 1, size: part.length, createdAtMs: part.found.report.firstMs ?? 0)
      ledger.copy = part.found.copy
      return ledger
    }
    let isCompacted: Bool = try await TopicLog.hasCursor(
      CompactionCursor.name, of: topic.storagePath, in: operations.metadata)
    do {
      try await TopicLog.adopt(ledgers, into: topic.storagePath, keptBy: subscription, in: operations.metadata) {
        (first: Int64) in
        if isCompacted, !allowsLoss { throw AdminFailure(409, viewRefusal(from: first, of: source)) }
      }
    } catch let error as TopicLogError {
      throw AdminFailure(409, "\(error)")
    }
    // The survey has read these copies to their ends, so the bookies may remove their fragments.
    try await DeletedLedgers.add(ledgers.compactMap(\.copy?.ledgerID), to: operations.metadata)
  }
}
