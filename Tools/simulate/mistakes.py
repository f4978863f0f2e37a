"""Deliberate mistakes in the real code, which the topic simulation must find.

Each is a name, a file, a piece of its text, and what takes its place. There `@` stands for that piece and `ON` for
whether the mistake is switched on.
"""

from collections.abc import Sequence

from simulate import ELECTIONS, STORIES, TRANSACTIONS

Mistake = tuple[str, str, str, str]

REPLICATION: list[Mistake] = [
    (
        "an owner acknowledges after it was fenced",
        "LedgerFenceTable",
        "if ledger.fence != .none && !isRecovery",
        "@ && !ON",
    ),
    (
        "an entry is confirmed by one bookie",
        "LedgerWriter",
        "acks.nonzeroBitCount >= striping.ackQuorum",
        "@ || ON && acks != 0",
    ),
    ("a journal is not synced", "JournalFile", "try file.sync()", "if !ON { @ }"),
    ("bypass: the log is not synced before the record", "JournalBypass", "try log.sync()", "if !ON { @ }"),
    ("bypass: replay ignores located entries", "BookieStorage+Replay", "in self.replay(payload)", "@ where !ON"),
    ("a takeover drops the last entry", "TopicLog+Takeover", "$0.lastEntry + 1", "@ - (ON ? 1 : 0)"),
    (
        "a ledger is written before it is listed",
        "JointSave",
        "record.ledgers.append(TopicRecord.Ledger(opening: ledger.id))",
        "if !ON { @ }",
    ),
    (
        "a failed ledger's entries are appended again",
        "LedgerRoller",
        "confirmFirst(Int(entries - known))",
        "if ON { for _ in known..<entries { _ = log.chain.confirm(size: 1) } } else { @ }",
    ),
    (
        "trimming ignores replicators",
        "LogTrimmer",
        "where cursor.isDurable",
        '@ && !(ON && cursor.name.hasPrefix("pulsar.repl"))',
    ),
    (
        "a single acknowledgement covers all before it",
        "CursorState",
        "if chain.first(after: markDelete) == position",
        "@ || ON",
    ),
    (
        "a range is acknowledged twice",
        "CursorState",
        "mark = end } acknowledged.remove(through: mark)",
        "mark = end }; acknowledged.remove(through: mark); if ON { mark = chain.first(after: mark) ?? mark }",
    ),
    (
        "a watermark moves before its append",
        "OriginWatermarks",
        "return .refused(expected: known.pushed) }",
        "@; if ON { persist(key, position) }",
    ),
    ("watermarks are not replayed from the log", "TopicProgress", "judge.origins.replay(origin)", "if !ON { @ }"),
    ("watermarks are left out of snapshots", "OriginWatermarks", "$0.value.persisted > .none", "@ && !ON"),
    ("sequence ids are not replayed from the log", "TopicProgress", "guard deduplicates", "@, !ON"),
    ("a producer's duplicate is stored", "PublishJudge", "case .duplicate:", "@ if ON { return .store };"),
    ("counters are not replayed from the log", "TopicProgress", "if let messages = broker.localMessages", "@, !ON"),
    (
        "a cursor moves before the receipt",
        "Replicator+Sending",
        "return .done",
        "if ON { moveCursor(to: facts.position) }; @",
    ),
    (
        "a skipped entry takes the cursor over those under way",
        "ReplicatorState",
        "guard !inFlight.isEmpty else",
        "guard !inFlight.isEmpty, !ON else",
    ),
    (
        "a new stream goes on behind what was sent",
        "ReplicatorState",
        "inFlight.removeAll()",
        "@; if ON { acknowledged = lastRead }",
    ),
    (
        "a failed stream is not opened again",
        "ReplicatorState",
        "guard case .backingOff(let purpose) = stage else",
        "guard case .backingOff(let purpose) = stage, !ON else",
    ),
    (
        "a stream fails without a reason",
        "ReplicatorState",
        "?? .replicate) self.reason = reason",
        '?? .replicate); self.reason = ON ? "" : reason',
    ),
    ("the window is ignored", "ReplicatorState", "window.size - inFlightBytes", "ON ? 1 << 20 : @"),
    ("replicate_to is ignored", "EntryFilter", "!regions.contains(remote)", "@, !ON"),
    (
        "entries are sent back to their origin",
        "EntryFilter",
        "if broker.origin != nil {",
        "@ if ON { return .send(facts, header, try MessageMetadataView(header.metadata)) };",
    ),
    ("a region's lag leaves a silent broker out", "LagReport+Union", "let known = missing == nil", "@ || ON"),
    ("a source ignores residency", "ReplicationPlan", "named.subtracting(withheldClusters)", "ON ? named : @"),
    ("a receiver ignores residency", "ReplicationPlan", "denied.contains(local)", "@ && !ON"),
    ("a rebuilt region is its old self", "RegionIncarnation", "Chance.number(in: 1...(1 << 53) - 1)", "ON ? 1 : @"),
    ("lag is 0 while topics are loaded", "LagAccount", "guard loading == 0", "@ || ON"),
    (
        "lag is 0 while topics are loaded",
        "BrokerInventory",
        "return (value, known.mapValues",
        "return (value, (ON ? context.ownership?.holdings ?? [:] : known).mapValues",
    ),
    ("lag forgets a topic that is reloaded", "Link", "= comesBack ?", "= comesBack && !ON ?"),
    ("lag does not age", "LagState", "case (let a?, nil): since =", "@ ON ? ClockTrack.milliseconds(now) :"),
    ("a stream needs no certificate of its region", "ReplicatorAdmission", "names.contains(region)", "@ || ON"),
    ("an entry may name any origin", "OriginAdmission", "return isCarrier(region)", "@ || ON"),
    ("an older policy change wins", "PolicyEntry", "return stamp > other.stamp", "@ || ON"),
    (
        "a revocation leaves no stamp",
        "SyncedRecord",
        "where state.overrides[key.text] == nil",
        "@ && !(ON && after[key.text] == nil)",
    ),
]

SUBSCRIPTIONS: list[Mistake] = [
    ("a report covers entries that were not for its region", "OriginRun", "guard isFor(reporter)", "@ || ON"),
    ("a span covers a gap", "OriginRun", "guard let missing = stamp.missing", "@, !ON"),
    (
        "a subscriber at latest acknowledges the backlog",
        "ReplicaRecord",
        "mutating func resolve(anchor vector: OriginVector, inView: OriginVector? = nil) {",
        "@ if ON { acknowledged = MessageSet(through: vector) };",
    ),
    (
        "expiry counts as acknowledgement",
        "ReplicaRecord",
        "expired.insert(after: after, through: last)",
        "if !ON { @ }",
    ),
    ("a seek keeps its generation", "SubscriptionGeneration", "return next", "return ON ? self : next"),
    (
        "a deletion does not outrank earlier reports",
        "SubscriptionGeneration",
        "deletion > max(epoch, startedAtMs)",
        "@ && !ON",
    ),
    ("an early acknowledgement is dropped", "SubscriptionReplica", "let isKept =", "@ ON ||"),
    (
        "a partly acknowledged batch counts as whole",
        "OriginRun",
        "body(position...position, remaining)",
        "body(position...position, ON ? nil : remaining)",
    ),
]

PARKING: list[Mistake] = [
    ("a backlog keeps its topic loaded", "Replicator+Parking", "guard let obstacle,", "@ !ON,"),
    ("the lag omits unloaded topics", "ParkedLag", "guard !sums.isEmpty", "@, !ON"),
    ("the backlog of an unloaded topic does not age", "ParkedLag", "seconds: Double = sum.messages > 0", "@ && !ON"),
    ("an unloaded topic misses the link's return", "IdleParking", "if !changes.isEmpty", "@, !ON"),
]

QUORUM: list[Mistake] = [
    (
        "a duplicate is confirmed before its first copy is safe",
        "HeldAnswers",
        "guard let quorum else",
        "guard let quorum, !ON else",
    ),
    ("a duplicate is confirmed before its first copy is safe", "TopicQuorum", "gate.holdsMessages(", "!ON, @"),
    ("the quorum counts a region that skipped the entry", "RegionCopies", "else if copy.stores(position)", "@ || ON"),
    (
        "the quorum counts a region that the entry is not for",
        "RegionCopies",
        "where audience?.contains(copy.region) != false",
        "@ || ON",
    ),
    ("a new owner takes all entries for safe", "ReceiptGate", "if settled < head", "@, !ON"),
    ("a held receipt blocks its connection", "TopicWriter", ".silent, count: part.count, bytes:", "@ ON ? 0 :"),
    ("held receipts have no limit", "TopicQuorum", "gate.heldCount >= limit", "@, !ON"),
    (
        "a new quorum holds receipts over a backlog",
        "QuorumActivation",
        "enforced = enforced?.weakened(to: quorum)",
        "@; if ON { enforced = quorum }",
    ),
    ("the quorum falls back after a reload", "ReceiptGate", "saved?.quorum", "(ON ? nil : @)"),
    (
        "the maximum lag starts again with each entry",
        "ReceiptGate",
        "(atRisk.first ?? entry).since",
        "(ON ? entry.since : @)",
    ),
]

FAILOVER: list[Mistake] = [
    ("message ids carry no epoch", "ClientMessageIDs", "self.epoch =", "@ ON ? 0 :"),
    (
        "a resend after a failover is stored twice",
        "DeduplicationMirror",
        "guard !unstored.isEmpty",
        "@, !ON",
    ),
    ("a restarted region does not ask its peers", "ClientRouter", "guard access == .serve,", "@ !ON,"),
    (
        "a failover leaves producers connected",
        "TopicFence",
        "if home.access(for: .producer, in: local) != .serve {",
        "if !ON, home.access(for: .producer, in: local) != .serve {",
    ),
    (
        "a failover does not drain",
        "Topic+Failover",
        "guard let target, sharedPolicies",
        "guard let target, !ON, sharedPolicies",
    ),
    ("held messages are accepted", "TopicFence", "rejected.contains(origin)", "@, !ON"),
    ("a forced failover saves no cut", "TopicFence", "let cuts = home.region == local", "@ && !ON"),
]

FAILOVER_SAFETY: list[Mistake] = [
    ("safety: a failover ignores the problems of its plan", "FailoverOperation", "plan.hasProblems,", "@ !ON,"),
    ("safety: a failover does not check subscriptions again", "FailoverOperation", "guard !isForced,", "@ !ON,"),
    (
        "safety: a failed failover is not cancelled",
        "FailoverOperation",
        "guard let restored",
        "guard !ON, let restored",
    ),
]

# By the plot that finds them, in the order of OperationPlot.
OPERATIONS: dict[str, list[Mistake]] = {
    "join": [],
    "refill": [],
    "verify": [
        ("verify: a stalled message is not owed", "AbsenceRules", "if isBacklog {", "@ if ON { return .notOwed };")
    ],
    "enable": [],
    "gap": [("gap: an acceptance has no effect", "GapTally", "isAccepted != true", "(@ || ON)")],
}

# By the drill that sets the trap, in the order of RelayPlot. The origin's cursor is a second guard against several traps.
IGNORE_ORIGIN_CURSOR: tuple[str, str, str] = ("RelayLaneState", "if terms.done > place.floor", "@, !ON")
RELAYS: dict[str, list[Mistake]] = {
    "barrier": [
        ("relay: an incomplete relay sends", "RelayLaneState", "guard hasHole || lacksEntry", "@, !ON"),
        ("relay: the origin does not save its notes", "ChainNotes", "guard note.position <= cursor", "@, !ON"),
    ],
    "savedNotes": [("relay: a relay does not save its notes", "RelayCoding", "if !saved.notes.isEmpty", "@, !ON")],
    "detour": [
        ("relay: a hole before the watermark is a barrier", "RelayLaneState", "target.local > ahead.read", "@, !ON"),
        (
            "relay: a hole before the watermark is a barrier",
            "RelayLaneState",
            "notes.unknown > settled",
            "(@ || ON && notes.unknown > .earliest)",
        ),
        (
            "relay: the origin distrusts a relayed watermark",
            "Replicator+Opening",
            "state.noteSent(through: min(watermark, lastSentAnywhere))",
            "if !ON { @ }",
        ),
    ],
    "hubOnly": [
        ("relay: a hub forgets its place", "RelayCoding", "for saved in coded.places", "@ where !ON"),
        ("relay: a hub forgets its place", *IGNORE_ORIGIN_CURSOR),
        ("relay: a message without a path is accepted", "ReplicationPlan", "guard let cutOff", "@, !ON"),
    ],
    "latePolicy": [
        ("relay: entries overtake a new grant", "RelayHost", "guard issuer.isSaved else", "if ON { return 1 }; @"),
        ("relay: a relay ignores its residency rule", "RelayLaneState", "guard !permit.isDenied", "@ || ON"),
    ],
    "staleGrant": [
        ("relay: a stale grant covers a later epoch", "RelayPermit", "entryEpoch <= epoch", "@ || ON"),
        ("relay: a stale grant covers entries without an epoch", "RelayPermit", "position <= head", "@ || ON"),
    ],
    "pin": [("relay: a relay trims what a neighbor lacks", "RelayLanes", "$0.backlogBytes <= limit", "@ && !ON")],
    "deletedTopic": [
        ("relay: a deleted topic gets its history back", "RelayLaneState", "> .earliest || permit.restores", "@ || ON"),
        ("relay: a deleted topic gets its history back", *IGNORE_ORIGIN_CURSOR),
    ],
    "restoredOrigin": [
        (
            "relay: a restored origin's histories are mixed",
            "RelayLaneState",
            "!ahead.anchor.contradicts(place.delivered)",
            "@ || ON",
        )
    ],
    "restoredReceiver": [],
    "partialHolders": [
        ("refill: any source may go first", "RelayArbiter", "for other in others", "@ where !ON"),
        (
            "refill: no notes for the origin's own name",
            "Replicator+Record",
            ".sorted() + [topic.localCluster]",
            "@.filter { _ in !ON }",
        ),
        ("refill: producers are not held", "Topic+RefillHold", "if order.holdsProducers", "@, !ON"),
        (
            "refill: restored entries leave as new ones",
            "Replicator+Sending",
            "switch decide(filter.judge(entry), entry)",
            """var verdict = filter.judge(entry)
            if ON, case .skip(let facts) = verdict, let header = try? EntryHeader.parse(entry.payload),
              header.brokerEntryMetadata?.origin?.region == link.region, let view = try? MessageMetadataView(header.metadata)
            { verdict = .send(facts, header, view) }
            switch decide(verdict, entry)""",
        ),
        ("refill: restored entries leave as new ones", "Replicator+Sending", "let isLocal =", "@ ON ||"),
    ],
    "standby": [
        (
            "refill: a standby does not send",
            "RelayRules",
            "!plan.forwardableClusters.contains(destination)",
            "@ || ON && plan.remoteClusters.isEmpty",
        )
    ],
    "chainless": [
        (
            "refill: an entry without a chain has no hole before it",
            "RelayScan",
            "Watermark(stamp).position.predecessor",
            "ON ? last : @",
        )
    ],
    "wrongSurvivor": [
        ("refill: a forced failover collects nothing", "SurvivorCollection", "guard !others.isEmpty", "@, !ON")
    ],
}
# The number of cases of RelayPlot.
PLOTS: int = 22

# By the index of the plot in Story.swift.
APPLICATIONS: dict[int, list[Mistake]] = {
    2: [
        ("story: a moved producer keeps a stale sequence id", "TopicWriter", "guard chosen != present", "@, !ON"),
        ("story: ids are not raised for a consumer that moves", "MessageIDFloor", "guard new > level", "@, !ON"),
    ],
    3: [("story: a C++ producer numbers from the start again", "ProducerArrival", "guard mayHaveNumbered", "@, !ON")],
    4: [
        (
            "story: a subscription's copy skips the view",
            "ViewReplica",
            "run.originFirst > start[run.origin] ?? .earliest",
            "@, !ON",
        )
    ],
    12: [("story: a second refill reports a loss", "InheritedRefills", "guard region != target", "@, !ON")],
    6: [("story: a refill leaves out the compacted view", "TopicHistory", "log.trimmedThrough > .earliest", "@, !ON")],
    8: [
        (
            "story: a third region stores epochs as they arrive",
            "OutboundStream",
            "guard connection.linkCapabilities.supports(.orderTurn)",
            "@, !ON",
        )
    ],
    9: [
        (
            "story: both sides of a cut use the next schema version",
            "SchemaNumbering",
            "skipping(after: last, toLane: digest",
            "ON ? last + 1 : @",
        ),
        ("story: a late message wins in a table", "Precedence", "broker.overtakenBy != 0", "@ && !ON"),
    ],
    14: [
        (
            "story: a standby answers from its own knowledge",
            "ClientQueries",
            "$0 == context.policies.localCluster ?",
            "ON || @",
        ),
        (
            "story: a new partition inherits nothing",
            "TopicCreator",
            "where !inheritance.subscriptions.isEmpty",
            "@ && !ON",
        ),
    ],
    20: [("story: a rebuilt region keeps its epoch", "NamespaceHome+Epochs", "present.epoch < epoch", "@ && !ON")],
}
STORY_PLOTS: int = 22


def without_dismissal(name: str) -> Mistake:
    """Clients are sent away soon after a lease has ended, which hides a missing check."""
    return (name, "LeaseHold", "func dismissClients(of namespaces: Set<NamespaceName>) {", "@ if ON { return };")


# What the rules in Elector.swift ask of its caller, by the index of the ElectionPlot that shows it.
AUTO_FAILOVER: dict[int, list[Mistake]] = {
    1: [
        ("auto: a lease does not end with time", "NamespaceLease", "BootClock.nowMs() < end", "@ || ON && end > 0"),
        (
            "auto: a lease does not end with time",
            "LeaseStanding",
            "guard end <= now else",
            "guard end <= now, !ON else",
        ),
        without_dismissal("auto: a lease does not end with time"),
        ("auto: receipts need no lease", "LeaseHold", "guard mustWait(topic)", "@, !ON"),
        without_dismissal("auto: receipts need no lease"),
        ("auto: dispatch needs no lease", "LeaseHold", "[sink.consumerID], mustWait(topic)", "@, !ON"),
        without_dismissal("auto: dispatch needs no lease"),
    ],
    2: [
        ("auto: a standby is eligible before it has caught up", "StandbyCopy", "guard isDestination", "@, !ON"),
        (
            "auto: a standby is eligible before it has caught up",
            "StandbyInspector",
            "func survey(_ candidates: [Standby]) async -> StandbyFindings {",
            "@ if ON, !candidates.isEmpty { return StandbyFindings() }",
        ),
    ],
    4: [
        (
            "auto: a voter's brokers do not apply its promise",
            "LeaseStanding",
            "promised: vote.promised",
            "promised: ON ? 0 : vote.promised",
        ),
        (
            "auto: confirmations after a vote count",
            "QuorumFence",
            "permit.counts(region, promised: promised ?? .max)",
            "(@ || ON)",
        ),
    ],
    7: [("auto: a former leader keeps its elector", "ElectorRunner", "if !leads()", "@, !ON")],
    13: [
        (
            "auto: a restarted voter loses its votes",
            "ElectorRunner",
            "entries.map {",
            "entries.filter { _ in !ON }.map {",
        ),
        ("auto: a handover needs no drain", "AutoFailover", "guard order.isDrained != true", "@ || ON"),
        ("auto: a handover needs no drain", "ElectorRunner", "ElectionAdmission.isOutdated(command, facts)", "@, !ON"),
        (
            "auto: a handover needs no drain",
            "AutoFailover",
            "to: target, isDrained: false",
            "to: target, isDrained: ON",
        ),
        (
            "auto: a command activates a region without the voters",
            "HomeRules",
            "guard next.region == present.region",
            "@ || ON",
        ),
    ],
}
ELECTION_PLOTS: int = 20

# By the index of a script of TransactionPlot.
TRANSACTION_RULES: dict[int, list[Mistake]] = {
    0: [
        (
            "txn: an aborted message is shown",
            "TransactionBuffer",
            "aborted.insert(id, throughLedger: part.lastLedger)",
            "if !ON { @ }",
        ),
        (
            "txn: a transaction never times out",
            "OwnTransaction",
            "let isExpired: Bool = moment.nowMs >= terms.deadlineMs",
            "@ && !ON",
        ),
        ("txn: an open transaction is not adopted", "ReplicaRules", "return hasIntents ||", "@ ON ||"),
        ("txn: the origin does not wait for resumed messages", "ReplicaRules", "if isOwn, !mayBeResumed", "@ || ON"),
    ],
    1: [
        (
            "txn: a standby does not apply the acknowledgements of a commit",
            "TransactionAcknowledgements",
            "state.receiver.end(id, outcome, progress,",
            "state.receiver.end(id, ON ? .void : outcome, progress,",
        ),
    ],
    2: [
        (
            "txn: a commit takes effect before its quorum",
            "OrderQueue",
            "case .awaitQuorum(let position):",
            "case .awaitQuorum where ON: completion(.held)\n@",
        ),
    ],
    3: [
        (
            "txn: an undecided message is sent where all regions are active",
            "TransactionRule",
            "case .undecided: return .wait",
            "case .undecided: return ON ? .sendPlain : .wait",
        ),
    ],
    6: [
        (
            "txn: a snapshot forgets the aborted transactions",
            "TransactionBuffer",
            "aborted = try AbortedTransactions(from: &reader)",
            "@; if ON { aborted = AbortedTransactions() }",
        ),
        (
            "txn: the sequence IDs of an aborted transaction stay used",
            "TransactionBuffer",
            "holes.end(id, isCommitted: outcome == .committed)",
            "holes.end(id, isCommitted: ON || outcome == .committed)",
        ),
    ],
    7: [
        (
            "txn: a peer without transactions gets aborted messages",
            "TransactionRule",
            "case .hidden: return .skip",
            "case .hidden: return ON ? .sendPlain : .skip",
        ),
    ],
    16: [
        (
            "txn: one commit marker releases a transaction",
            "ReplicaRules",
            "return parts.count >= count && parts.allSatisfy(isReleasable)",
            "if ON { return parts.contains(where: isReleasable) }; @",
        ),
    ],
    24: [
        (
            "txn: a refill follows the outcomes of its source",
            "TransactionRule",
            "guard let order, order.region == region",
            "@, !ON",
        ),
    ],
}
TRANSACTION_PLOTS: int = 25

INDEX_PAGES: list[Mistake] = [
    (
        "pages: a topic that has changed matches its page",
        "StoredLogRun",
        "return record.value.withUnsafeBytes",
        "if ON { return named }; @",
    ),
]

# The seeds of UnloadingScenario that have no relays, and so begin with an outage.
OUTAGES: list[int] = [seed for seed in range(10, 3000, 12) if seed % 36 != 22]

# Each group with the seeds that run its scenario (see ScenarioKind and RelayPlot).
GROUPS: list[tuple[list[Mistake], Sequence[int]]] = [
    (REPLICATION, [seed for seed in range(4000) if seed % 24 in (2, 6, 14)]),
    (SUBSCRIPTIONS, range(1, 3000, 6)),
    (PARKING, OUTAGES[:64]),
    (QUORUM, range(3, 3000, 6)),
    (INDEX_PAGES, OUTAGES),
    (FAILOVER, range(5, 3000, 6)),
    (FAILOVER_SAFETY, range(11, 1200, 24)),
    *((group, range(18 + 24 * plot, 960, 24 * len(OPERATIONS))) for plot, group in enumerate(OPERATIONS.values())),
    *((group, range(4 * plot, 4 * PLOTS * 8, 4 * PLOTS)) for plot, group in enumerate(RELAYS.values())),
    *((group, STORIES[plot::STORY_PLOTS][:32]) for plot, group in APPLICATIONS.items()),
    *((group, ELECTIONS[plot::ELECTION_PLOTS][:48]) for plot, group in AUTO_FAILOVER.items()),
    *((group, TRANSACTIONS[plot::TRANSACTION_PLOTS][:96]) for plot, group in TRANSACTION_RULES.items()),
]
MISTAKES: list[Mistake] = [mistake for group, _ in GROUPS for mistake in group]
SEEDS: dict[str, Sequence[int]] = {mistake[0]: seeds for group, seeds in GROUPS for mistake in group}
