import Catalog
import Election

/// One region, as a ``FailoverCoordinator`` sees it. Every call can be repeated.
package protocol FailoverSite: Sendable {
  /// For collecting the messages of lost regions; nil if the region cannot be asked.
  var refill: (any RefillSite)? { get }
  /// The region's stored record.
  func state(of namespace: NamespaceName) async throws -> FailoverState
  /// Stores a decision, unless the region has a greater record than the one that the decision is based on.
  func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState
  /// Stores `home` unless the region has a greater record, and waits a short time for every broker to carry it out.
  func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState
  /// Skips the replication backlog of a region whose messages are held.
  func discardHeld(of namespace: NamespaceName) async throws -> FailoverState
  /// Sends a page of schema histories to the target. Returns whether it was the last.
  func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool
  /// Gives an order to the region as a voter of automatic failover.
  func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer
  /// One answer for each topic, in order, or none if the region cannot tell. It loads no topic.
  func savedWatermarks(of topics: [TopicName], in namespace: NamespaceName) async throws -> [SavedWatermarks]
  /// Takes part in a comparison of the regions, for shared message IDs.
  func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer
}

extension FailoverSite {
  package func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer {
    throw FailoverError(.unreachable, "it does not answer")
  }

  package func savedWatermarks(of topics: [TopicName], in namespace: NamespaceName) async throws -> [SavedWatermarks] {
    []
  }

  package func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    throw FailoverError(.unreachable, "the region cannot be asked as a voter")
  }

  /// A region that cannot be asked sends all its histories in the last step.
  package func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool { true }
}

/// One region, as the winner of an election sees it.
package protocol TakeoverSite: FailoverSite {
  /// Returns once every broker has applied `term`, so that no later confirmation counts for the region that served last.
  func fence(_ term: Term, in namespace: NamespaceName) async throws -> FailoverState
}

/// A new record, and the one that it follows from.
package struct FailoverDecision: Codable, Hashable, Sendable {
  package var home: NamespaceHome
  package var basedOn: NamespaceHome
  /// True if the command will leave the activation to the voters of automatic failover.
  package var asksVoters: Bool?
  /// True for an activation if the survivors had stopped confirming, and the target has all that they had confirmed.
  package var isCollected: Bool?

  package init(_ home: NamespaceHome, basedOn: NamespaceHome) { (self.home, self.basedOn) = (home, basedOn) }

  /// A decision of a command that leaves the activation to the voters.
  package static func askingVoters(_ home: NamespaceHome, basedOn: NamespaceHome) -> FailoverDecision {
    var decision = FailoverDecision(home, basedOn: basedOn)
    decision.asksVoters = true
    return decision
  }
}

/// What one region knows about the failover of a namespace.
package struct FailoverState: Codable, Hashable, Sendable {
  package var namespace: String
  /// The region that answers.
  package var region: String
  package var home: NamespaceHome
  /// Where clients reach the answering region: its public address, or else that in its own cluster record.
  package var address: BrokerAddress
  /// True if `address` is the configured public address.
  package var isAddressPublic: Bool?
  /// True if clients that need a routing proxy can be sent here.
  package var routesProxiedClients: Bool?
  /// The address of the load balancer in front of all regions, as this region has stored it.
  package var sharedAddress: SharedAddress?
  /// True while the region is closed to clients.
  package var isClosed: Bool?
  /// The regions that it replicates the namespace to.
  package var destinations: [String]
  /// The destinations that run Apache Pulsar, and so cannot be fenced.
  package var pulsarClusters: [String] = []
  /// For each destination, a pause that holds back messages of the namespace; nil if there are none.
  package var pauses: [String: ReplicationPause]?
  /// Why the request is not carried out yet, in a few sentences; empty when it is.
  package var pending: [String] = []
  /// The unloaded topics that later requests will check; 0 while they are being listed, and nil if there are none.
  package var uncheckedTopics: Int?
  /// How many more failovers are possible before the epochs must be reset; nil from a release that cannot reset them.
  package var epochsLeft: Int?
  /// Nil if the region has no vote on the namespace.
  package var auto: AutoFailoverState?
  /// True if the region runs transaction coordinators.
  package var hasTransactions: Bool?
  /// Why the region cannot continue the series of `home`; nil if it can, or if there is none.
  package var seriesMark: SeriesMark?
  /// What the region may lack; nil if nothing was ever in question.
  package var copy: CopyRecord?
  /// True if a failover may have made transactions void that some region still shows.
  package var mayHaveVoidOutput: Bool?
  /// The other voters whose release has no shared message IDs; nil if the region's own has none.
  package var votersWithoutSeries: [String]?

  package init(namespace: String, region: String, home: NamespaceHome, address: BrokerAddress, destinations: [String]) {
    (self.namespace, self.region, self.home) = (namespace, region, home)
    (self.address, self.destinations) = (address, destinations)
  }
}
