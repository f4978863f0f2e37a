extension Finding {
  /// The kind of check. The raw values appear in JSON.
  package enum Code: String, Encodable, Sendable {
    // From the regions' reports.
    case report, truncatedReport, silentSource, linkLag, namespaceLag, link, path, linkWarning, canary, pause
    case certificate, certificateRenewal, gap, loss, relayedLoss, blockedRelay, quorumState, backlogLimit
    case retention, withheld, subscriptions, cursor, relayTopology, oneSided, policyDrift, missingClients
    case epochs, stalledConsumer, stuckProducer, autoFailover, lagTarget, bottleneck, diskSpace
    case abandonedTransaction, refusedReplicator, missingTopic, backup
    /// From an old report. The certificate may have been renewed since, so it is part of no verdict.
    case lastKnownCertificate
    /// A rebuilt region does not admit clients yet.
    case closed
    /// The active region of a namespace is closed to clients.
    case outage
    /// Members that a region itself reports as not up.
    case troubledMembers
    case restore
    /// A region may lack acknowledged messages, or a standby has discarded some.
    case doubt, discards
    /// A region has collected messages after newer ones.
    case order
    case messageIDs = "messageIds"
    case sharedAddress

    // From the inspection of a region.
    case region, address, clock, storage, settings, owners, copies, objectStore, versions, unchecked, heldBackTopic
    case members, etcd, revocations, witness, orphanedLedgers

    // Before a failover.
    case schemas, rolledBack, refusedCredentials, tenantAdmin, clientLibrary, transactionQuorum, heldProducers
    case incomplete, linkDown, missingGrant, unreplicatedTopic, unreplicatedSubscription, wouldSkip, staleSubscription
    case noRetention, missingKeys, noWayBack, quorum, pulsarCluster, otherSurvivor, refill, vote
    case clientAddress, credentials, application, openTransactions, noTransactions, crossNamespaceTransactions
    case voidTransactions

    // From the plan of another operation.
    case operation
  }
}
