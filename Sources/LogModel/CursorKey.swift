/// Every key of the properties that are saved with a cursor. `docs/internals/metadata.md` describes the values.
///
/// The raw value is the stored spelling, in which `*` stands for a variable part such as a region. A writer changes only the keys
/// that it knows, so those of a later release survive a rollback.
package enum CursorKey: String, CaseIterable, Sendable {
  // MARK: A subscription's cursor

  case replicated = "pulsar.replicated.subscription"
  /// Exempts the subscription from the namespace policy and from other regions' reports.
  case replicationOff = "meridian.replicated.off"
  /// The failover epoch in which the subscription was created, until a synchronous quorum has it.
  case unconfirmedEpoch = "meridian.replicated.unconfirmed"
  /// The epoch of the last forced failover after which a consumer was attached in this region.
  case usedAfterTakeover = "meridian.replicated.used"
  case idleSinceMs = "meridian.idle.since"
  /// The publish time of the oldest chunked message that a consumer may have dropped since the last reset.
  case droppedChunksAtMs = "meridian.chunks.dropped"
  /// The highest level of message IDs that was acknowledged cumulatively in any region.
  case idFloor = "meridian.ids.floor"
  /// The epoch of the last forced failover that raised that level.
  case idFloorTakeover = "meridian.ids.takeover"
  case compactedLedger = "meridian.compacted.ledger"
  case compactedEntry = "meridian.compacted.entry"
  /// Changes with every reset, so that older transactions acknowledge nothing.
  case resetToken = "meridian.intents.token"
  /// Present once the subscription has taken part in an atomic transaction.
  case hasIntents = "meridian.intents.atomic"
  /// The last atomic intent of this region that was applied to the cursor.
  case lastIntentLedger = "meridian.intents.last.ledger"
  case lastIntentEntry = "meridian.intents.last.entry"
  /// When and where the subscription was created, if the topic had a backup then.
  case subscribedAtMs = "meridian.subscribed.atMs"
  case subscribedAfterLedger = "meridian.subscribed.ledger"
  case subscribedAfterEntry = "meridian.subscribed.entry"
  /// When the cursor was last reset while the topic had a backup. It grows with every reset.
  case resetAtMs = "meridian.reset.atMs"
  /// The lowest mark-delete position of the resets that the backup has not saved.
  case resetAfterLedger = "meridian.reset.ledger"
  case resetAfterEntry = "meridian.reset.entry"

  // MARK: The backup's cursor

  case backupID = "meridian.backup.id"
  case backupSeries = "meridian.backup.series"
  case backupBase = "meridian.backup.base"
  case backupState = "meridian.backup.state"
  case backupSchemas = "meridian.backup.schemas"
  case backupInterruption = "meridian.backup.interruption"
  case backupOmission = "meridian.backup.omission"
  case copyBase = "meridian.backup.copy.base"
  case copyAfterLedger = "meridian.backup.copy.afterLedger"
  case copyAfterEntry = "meridian.backup.copy.afterEntry"
  case copyThroughLedger = "meridian.backup.copy.throughLedger"
  case copyThroughEntry = "meridian.backup.copy.throughEntry"

  // MARK: The compaction cursor

  /// The compacted view's first ledger, under Pulsar's name. Absent while the view is empty.
  case viewLedger = "CompactedTopicLedger"
  case compactionUnfinished = "meridian.compaction.unfinished"
  /// Present if the log was already trimmed when the cursor was created.
  case compactionBeganLate = "meridian.compaction.late"

  // MARK: A replicator's cursor

  case storedLedger = "meridian.stored.ledger"
  case storedEntry = "meridian.stored.entry"
  case droppedLedger = "meridian.dropped.ledger"
  case droppedEntry = "meridian.dropped.entry"
  /// Covers every position that the region may have and the log has lost. Too wide a range only repeats messages.
  case lostAfterLedger = "meridian.lost.afterLedger"
  case lostAfterEntry = "meridian.lost.afterEntry"
  case lostThroughLedger = "meridian.lost.throughLedger"
  case lostThroughEntry = "meridian.lost.throughEntry"
  case incarnation = "meridian.incarnation"
  case begun = "meridian.begun"
  case rested = "meridian.rested"
  /// Present if the topic was closed with nothing left to send. A replicator of any release drops it when it opens a stream.
  case settled = "meridian.settled"
  /// The backlog with which the topic was closed while it could not send to the region.
  case parked = "meridian.parked.*"
  case startLedger = "meridian.start.ledger"
  case startEntry = "meridian.start.entry"
  case chainLedger = "meridian.chain.ledger"
  case chainEntry = "meridian.chain.entry"
  case chainCompactedLedger = "meridian.chain.compacted.ledger"
  case chainCompactedEntry = "meridian.chain.compacted.entry"
  /// The cursor's position while that is in the compacted view.
  case sentViewLedger = "meridian.view.ledger"
  case sentViewEntry = "meridian.view.entry"
  case missingLedger = "meridian.missing.*.ledger"
  case missingEntry = "meridian.missing.*.entry"
  /// Up to here, the region gets only the messages of committed transactions.
  case historyLedger = "meridian.txn.history.ledger"
  case historyEntry = "meridian.txn.history.entry"
  case transactionsSent = "meridian.txn.sent"
  case leadingMessages = "meridian.txn.leading"
  case unjudgedAtMs = "meridian.txn.unjudged"
  /// The region's last watermark that the log did not contain. It proves a delivery, so unlike the lost range it is
  /// dropped when the watermark falls.
  case orphanedLedger = "meridian.orphaned.ledger"
  case orphanedEntry = "meridian.orphaned.entry"
  /// Adopted entries that the region may lack.
  case adoptedFirst = "meridian.adopted.first"
  case adoptedLast = "meridian.adopted.last"
  case adoptedLedger = "meridian.adopted.ledger"
  case adoptedEntry = "meridian.adopted.entry"

  // MARK: A replicator's cursor at the source, and the progress cursor at the destination

  case gapCount = "meridian.gaps.*"
  case gapsIntended = "meridian.gap.*.intended"
  case gapFromLedger = "meridian.gap.*.fromLedger"
  case gapFromEntry = "meridian.gap.*.fromEntry"
  case gapThroughLedger = "meridian.gap.*.throughLedger"
  case gapThroughEntry = "meridian.gap.*.throughEntry"
  case gapRecordedAtMs = "meridian.gap.*.recordedAtMs"
  case gapReason = "meridian.gap.*.reason"
  case gapByBacklogLimit = "meridian.gap.*.byBacklogLimit"

  // MARK: The progress cursor

  /// When a gap of skipped entries was last recorded or extended.
  case lastSkipMs = "meridian.skipped.atMs"
  /// The time of the last adoption of ledgers that the snapshot accounts for.
  case adoptedAtMs = "meridian.adopted.atMs"
  case homeEpoch = "meridian.home/epoch"
  case homeSinceMs = "meridian.home/since"
  case cutLedger = "meridian.home/*/ledger"
  case cutEntry = "meridian.home/*/entry"
  /// The last entry that the active region of a series had when the topic entered the epoch.
  case inheritedLedger = "meridian.ids.inherited.ledger"
  case inheritedEntry = "meridian.ids.inherited.entry"
  case withdrawnAfterLedger = "meridian.withdrawn.*.afterLedger"
  case withdrawnAfterEntry = "meridian.withdrawn.*.afterEntry"
  case withdrawnThroughLedger = "meridian.withdrawn.*.throughLedger"
  case withdrawnThroughEntry = "meridian.withdrawn.*.throughEntry"
  /// The latest failover epoch in which the log was empty.
  case emptyEpoch = "meridian.log.emptyEpoch"
  /// When a commit was last applied whose verdict was forgotten.
  case appliedUnjudgedAtMs = "meridian.txn.appliedUnjudged"
  /// When a transaction last became void because a part of it was lost.
  case hiddenAtMs = "meridian.txn.hidden"
  case logEpoch = "meridian.log.epoch"
  case missedIntentLedger = "meridian.intents.missed.ledger"
  case missedIntentEntry = "meridian.intents.missed.entry"
  case missedIntentEpoch = "meridian.intents.missed.epoch"
  case doubtedAfterLedger = "meridian.intents.doubted.*.afterLedger"
  case doubtedAfterEntry = "meridian.intents.doubted.*.afterEntry"
  case doubtedThroughLedger = "meridian.intents.doubted.*.throughLedger"
  case doubtedThroughEntry = "meridian.intents.doubted.*.throughEntry"
  /// The end of a region's skipped gap, until it is known which messages its transactions may have consumed.
  case unboundedGapLedger = "meridian.intents.gap.*.ledger"
  case unboundedGapEntry = "meridian.intents.gap.*.entry"
  case admittedEpoch = "meridian.order.*"
  case epochStart = "meridian.start/*/epoch"
  case epochStartPreviousLedger = "meridian.start/*/previousLedger"
  case epochStartPreviousEntry = "meridian.start/*/previousEntry"
  case epochStartMarkLedger = "meridian.start/*/ledger"
  case epochStartMarkEntry = "meridian.start/*/entry"
  case refilledOrigin = "meridian.refilled/*"
  case importedLedger = "meridian.imported.ledger"
  case importedEntry = "meridian.imported.entry"
  case importedAtMs = "meridian.imported.atMs"
  case quorumRegions = "meridian.quorum.regions"
  case quorumMaxLagMs = "meridian.quorum.maxLagMs"
  case quorumLedger = "meridian.quorum.ledger"
  case quorumEntry = "meridian.quorum.entry"
  case quorumShownLedger = "meridian.quorum.shownLedger"
  case quorumShownEntry = "meridian.quorum.shownEntry"
  case quorumStartLedger = "meridian.quorum.startLedger.*"
  case quorumStartEntry = "meridian.quorum.startEntry.*"
  case quorumFailed = "meridian.quorum.failed.*"
  case released = "meridian.released.*"

  /// The text before and after the `*`.
  fileprivate var affixes: (prefix: Substring.UTF8View, suffix: Substring.UTF8View) {
    let bytes: String.UTF8View = rawValue.utf8
    guard let star = bytes.firstIndex(of: UInt8(ascii: "*")) else {
      preconditionFailure("\(rawValue) has no variable part")
    }
    return (bytes[..<star], bytes[bytes.index(after: star)...])
  }

  fileprivate func spelling(for part: String?) -> String {
    assert(rawValue.utf8.contains(UInt8(ascii: "*")) == (part != nil), "a part is given exactly for a key with a *")
    guard let part else { return rawValue }
    let (prefix, suffix): (Substring.UTF8View, Substring.UTF8View) = affixes
    return "\(Substring(prefix))\(part)\(Substring(suffix))"
  }
}

/// Access to a cursor's properties by their declared keys. Assigning nil removes a value.
extension [String: Int64] {
  package subscript(key: CursorKey, for part: String? = nil) -> Int64? {
    get { self[key.spelling(for: part)] }
    set { self[key.spelling(for: part)] = newValue }
  }

  package subscript(ledger: CursorKey, entry: CursorKey, for part: String? = nil) -> Position? {
    get {
      guard let ledgerID = self[ledger, for: part], let entryID = self[entry, for: part] else { return nil }
      return Position(ledgerID: ledgerID, entryID: entryID)
    }
    set {
      self[ledger, for: part] = newValue?.ledgerID
      self[entry, for: part] = newValue?.entryID
    }
  }

  /// The variable parts for which `key` has a value, in no particular order.
  package func parts(of key: CursorKey) -> [String] {
    let (prefix, suffix): (Substring.UTF8View, Substring.UTF8View) = key.affixes
    let fixed: Int = prefix.count + suffix.count
    return keys.compactMap { name in
      let bytes: String.UTF8View = name.utf8
      guard bytes.count >= fixed, bytes.starts(with: prefix), bytes.suffix(suffix.count).elementsEqual(suffix) else {
        return nil
      }
      return String(decoding: bytes.dropFirst(prefix.count).dropLast(suffix.count), as: UTF8.self)
    }
  }

  /// Removes the values of `key` for all variable parts.
  package mutating func removeAll(_ key: CursorKey) {
    for part in parts(of: key) { self[key, for: part] = nil }
  }
}
