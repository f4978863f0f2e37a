import Ownership
import Region
import Broker
import Catalog
import EventLoops
import MetadataStore
import SimulatedStore
import Topics

/// One life of a region: its metadata, its bookies, its brokers, and an application. A witness has only metadata and one broker.
final class RegionLife: @unchecked Sendable {
  let name: String
  /// Counts the lives of all regions.
  let number: Int
  let isWitness: Bool
  let shape: MeshShape
  let internet: Internet
  let history: History
  let metadata = MetadataServer()
  let issuer: TokenIssuer?
  let objects: SimulatedObjectStore = SimulatedObjectStore()
  private(set) lazy var vault: Vault = .init(stage)
  /// How many faults of each kind are in progress.
  var storeFaults: [StoreFault: Int] = [:]
  private(set) var bookies: [BookieHost] = []
  private(set) var brokers: [BrokerHost] = []
  var proxy: Assembly?
  var application: Application?
  /// The client processes of a ``Scenario``.
  var guests: [Machine] = []
  var incarnation: UInt64 = 0
  /// Whether clusters, namespaces and subscriptions have been made.
  var isSetUp = false
  /// Whether a clock here was ever wrong, so that a later broker cannot know the age of a message.
  var hadWrongClock: Bool { clockErrorMs > 0 }
  /// The sum of all jumps and drifts, which bounds the error of any time that was measured here.
  var clockErrorMs: Int64 = 0
  var hasClockGoneBack: Bool = false
  /// Whether brokers start without the capabilities for relays.
  var runsPreviousRelease: Bool = false
  var startsClosed: Bool = false
  private(set) var isLost = false

  init(_ name: String, _ shape: MeshShape, _ internet: Internet, _ history: History) {
    self.name = name
    self.shape = shape
    self.internet = internet
    self.history = history
    issuer = shape.story?.has(.sharedCredentials) == true ? try! TokenIssuer() : nil
    isWitness = name == MeshShape.witness
    number = isWitness ? -1 : history.lives.count
    if !isWitness { history.lives.append(self) }
    metadata.onChange = { [unowned self] in
      history.policies.checkGrants(after: $0, in: self)
      history.onMetadataChange($0, self)
    }
    bookies = isWitness ? [] : (1...shape.bookies).map { BookieHost("\(name)\(number)-bookie-\($0)", self) }
    brokers = (1...(isWitness ? 1 : shape.brokers)).map { BrokerHost("\(name)-broker-\($0)", self) }
    for bookie in bookies { bookie.start() }
    for broker in brokers { stage.after(.milliseconds(30)) { broker.start() } }
    if shape.hasProxies { stage.after(.milliseconds(30)) { ProxyHost.start(in: self) } }
  }

  var stage: Stage { internet.stage }

  /// The broker that serves a topic, by the word of the metadata.
  func owner(of kind: MeshShape.Kind = .plain) -> BrokerHost? {
    guard let topic = try? TopicName(kind.topic),
      let table = try? metadata.records[RegionKeys.owners(of: topic.namespace)].map(OwnerTable.init)
    else { return nil }
    return brokers.first { $0.hasSession && table[topic.bundleHash].isServed(by: $0.core?.broker.ownership?.session) }
  }

  /// The plain topic, if its owner has loaded it.
  var topic: Topic? { owner()?.core?.broker.topics.loadedTopic(MeshShape.Kind.plain.name) }

  /// A record as the metadata store has it.
  func read<Value: Decodable>(_ type: Value.Type, _ key: String) -> Value? {
    metadata.records[key].flatMap { try? PolicyJSON.decodeStored(type, from: $0.value, at: key) }
  }

  func home(of kind: MeshShape.Kind) -> NamespaceHome {
    read(NamespacePolicies.self, PolicyKey.namespaces + "sim/\(kind.rawValue)")?.home ?? NamespaceHome()
  }

  /// Each life numbers its ledgers from a random start.
  func hasCreated(ledger: Int64) -> Bool { LedgerNumbers.range(incarnation: incarnation).contains(ledger) }

  /// Whether a broker relies on a lease that the store has ended before its time. It cannot know what others do with its topics.
  var hasDeceivedBroker: Bool { brokers.contains { $0.core?.broker.ownership?.session != nil && !$0.hasSession } }

  /// Every process that runs.
  var machines: [Machine] {
    (brokers.map(\.machine) + bookies.map(\.machine) + [application?.machine]).compactMap { $0 }.filter { !$0.isDead }
      + guests.filter { !$0.isDead }
  }

  /// All its machines and disks are gone for good.
  func lose() {
    isLost = true
    for machine in machines { machine.crash() }
    history.forgetDebts(of: self)
  }

  /// Does what an operator does first. It may be broken off and repeated.
  func setUp(_ broker: Broker) async throws {
    let policies = broker.policies
    for other in shape.initialRegions(of: name) where policies.cachedCluster(other) == nil {
      var cluster = ClusterData()
      if shape.relay?.isLinked(name, other) != false { cluster.brokerServiceUrlTls = shape.linkURL(of: other) }
      try await policies.createCluster(other, cluster)
    }
    if policies.cachedTenant("sim") == nil {
      try await policies.createTenant("sim", TenantInfo(allowedClusters: shape.initialRegions(of: name)))
    }
    for kind in shape.topics + (shape.scenario == .failover ? [.moving] : []) {
      let topic = try TopicName(kind.topic)
      if policies.cachedPolicies(for: topic.namespace) == nil {
        var initial = shape.policies(kind, in: name)
        history.adjustPolicies(&initial)
        try await policies.createNamespace(topic.namespace, initial)
      }
      do {
        let subscription = kind == .moving ? FailoverScenario.subscription : Application.subscription
        try await broker.subscriptions.createSubscription(subscription, on: topic, at: .earliest)
      } catch let error as BrokerError where error.kind == .conflict {
        continue
      }
    }
    let members: [String] = shape.initialRegions(of: name)
    if let story = shape.story, members.count > 1, policies.cachedPolicies(for: Witness.topic.namespace) == nil {
      try await policies.createNamespace(
        Witness.topic.namespace, shape.mix?.policies(for: members) ?? story.policies(for: members))
    }
    if shape.syncsPolicies { try await PolicyOperator.setUp(policies, regions: shape.regions) }
    isSetUp = true
  }
}
