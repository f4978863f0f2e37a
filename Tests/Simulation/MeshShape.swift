import GeoReplication
import Catalog
import EventLoops

/// What a seed makes of the mesh.
struct MeshShape {
  static let names = ["us", "eu", "ap", "sa", "af"]
  /// The third voter of two regions.
  static let witness: String = "witness"

  /// A topic, alone in a namespace of this name.
  enum Kind: String {
    case plain
    /// The last region refuses it until all others are done.
    case stuck
    /// Its messages expire after a second.
    case expiring
    /// The others keep it out of the last region.
    case resident
    /// It has no quorum, and shares its connections with a topic that has one.
    case bystander
    /// It fails over. Only a ``FailoverScenario`` and an ``ApplicationScenario`` use it.
    case moving

    var topic: String { "persistent://sim/\(rawValue)/t" }
    var name: TopicName { try! TopicName(topic) }
  }

  var regions = ["us", "eu"]
  var topics = [Kind.plain]
  var bookies = 3
  var brokers = 2
  var roundTrip = TimeAmount.milliseconds(75)
  /// Whether acknowledged messages stay, so that a region can be rebuilt.
  var keepsEverything = true
  var repairs = false
  var entriesPerLedger = 50_000
  var isTailCached = true
  /// Whether the storage window and the memory budgets are so small that the few bytes of a simulation have to wait.
  var isCrowded: Bool = false
  /// Whether the regions have one more namespace, whose policies are synced and changed.
  var syncsPolicies = false
  var links = ReplicationConfiguration()
  var scenario: ScenarioKind?
  /// Of the plain topic.
  var quorum: ReplicationQuorum?
  /// Both are nil without relays.
  private(set) var layout: Layout?
  private(set) var relay: RelayTopology?
  var plot: RelayPlot?
  private(set) var operation: OperationPlot?
  private(set) var story: Story?
  private(set) var mix: Mix?
  var backup: BackupPlot? { didSet { hasAdmin = hasAdmin || backup != nil } }
  /// Whether brokers run their admin servers and exchange mesh reports. Few seeds do, because it costs CPU time.
  private(set) var hasAdmin: Bool = false

  /// A rebuilt region would not know the policies that a plot has changed.
  var allowsRebuilds: Bool {
    keepsEverything && operation == nil && [nil, .faultsOnly, .barrier, .savedNotes, .latePolicy].contains(plot)
  }

  /// How long faults and messages keep coming, in milliseconds. Unloading needs pauses between the messages.
  var stormMs: Int { scenario == .unloading ? 20_000 : backup == nil ? 4000 : 8000 }

  /// The regions, and the witness if there is one.
  var voters: [String] { regions + (story?.election?.hasWitness == true ? [Self.witness] : []) }

  /// Whether applications connect through a proxy in each region, one of them as the Go client does.
  var hasProxies: Bool {
    mix?.has(.proxies) ?? (story != nil && story?.election == nil && brokers > 1 && roundTrip == .milliseconds(10))
  }

  /// The topics that faults aim at.
  var targets: [Kind] { scenario == .failover || story != nil ? [.moving] : topics }

  /// Two regions with the product's defaults for links.
  init() { links.isResentSoon = true }

  init(_ dice: Dice, scenario: ScenarioKind? = nil) {
    regions = Array(Self.names.prefix(dice.percent(85) ? 2 : dice.pick([3, 3, 3, 4])))
    if dice.percent(30) { topics.append(dice.pick([.stuck, .expiring, .resident])) }
    brokers = dice.pick([1, 2, 2, 2, 3])
    bookies = dice.pick([2, 3, 3, 4])
    roundTrip = .milliseconds(dice.pick([2, 40, 150, 300]))
    keepsEverything = dice.percent(40)
    repairs = dice.percent(10)
    entriesPerLedger = dice.pick([3, 8, 50_000])
    isTailCached = dice.percent(70)
    links.isResentSoon = dice.percent(80)
    links.heartbeatTimeout = .seconds(2)
    links.connectionTimeout = .seconds(2)
    links.requestTimeout = .seconds(3)
    links.maxReadEntries = dice.pick([2, 1000])
    links.replicator.stallTimeout = .seconds(3)
    links.replicator.backoffMaximum = .seconds(1)
    if dice.percent(30) { links.replicator.window = .init(minimum: 100, maximum: 100) }
    syncsPolicies = dice.percent(50)
    guard let scenario else { return }
    // Several traps need a third region. To pay for it, a scenario does without the other namespaces.
    (self.scenario, topics, syncsPolicies, repairs) = (scenario, [.plain], false, false)
    regions = Array(Self.names.prefix(dice.percent(35) ? 3 : 2))
    (brokers, bookies) = (min(brokers, 2), min(bookies, 3))
    guard scenario == .quorum else { return }
    quorum = ReplicationQuorum(regions: dice.number(2...regions.count), maxLagMs: dice.pick([0, 0, 0, 100, 500]))
    if dice.percent(25) { topics.append(.bystander) }
  }

  /// The mesh of a seed.
  init(seed: UInt64, _ dice: Dice) {
    self.init(dice, scenario: ScenarioKind(seed: seed))

    hasAdmin = scenario == .operations || seed % 24 == 11
    // An operation makes dozens of requests in a row, and should get far while the faults last.
    if hasAdmin { roundTrip = min(roundTrip, .milliseconds(40)) }
    if scenario == .operations {
      operation = OperationPlot(seed: seed)
      keepsEverything = operation != .gap
      if operation == .gap { entriesPerLedger = 3 }
    }
    guard scenario == .relays || [7, 9, 22].contains(seed % 36) else { return }
    let layout = dice.pick(Layout.allCases)
    let count = dice.pick(scenario == .relays && layout != .full ? [3, 4, 4, 5] : [3, 3, 4])
    arrange(layout, count: layout == .ring ? max(4, count) : count)
    plot = scenario == .relays ? RelayPlot(seed: seed) : nil
    plot?.adjust(&self, dice)
    // Small regions pay for their number.
    (brokers, bookies) = (regions.count == 3 && dice.percent(25) ? 2 : 1, 2)
    quorum = quorum.map { ReplicationQuorum(regions: dice.number(2...regions.count), maxLagMs: $0.maxLagMs) }
  }

  /// A story is long, so its regions are small and close.
  init(_ story: Story, _ dice: Dice) {
    self.init(dice, scenario: .applications)
    (self.story, hasAdmin, topics) = (story, true, [])
    regions = Array(Self.names.prefix(story.has(.thirdRegion) ? 3 : 2))
    (brokers, bookies, roundTrip) = (dice.percent(25) ? 2 : 1, 2, .milliseconds(dice.pick([2, 10, 20])))
    entriesPerLedger = story.has(.trimming) || story.has(.offload) ? 6 : 50_000
    if let election = story.election { brokers = election.brokers }
  }

  init(_ mix: Mix) {
    self.init()
    (self.mix, story, scenario, hasAdmin, topics) = (mix, mix.settings, .mix, true, [])
    regions = Array(Self.names.prefix(mix.has(.thirdRegion) ? 3 : 2))
    (brokers, bookies) = (mix.has(.twoBrokers) ? 2 : 1, mix.has(.threeBookies) ? 3 : 2)
    (roundTrip, isCrowded) = (.milliseconds(mix.has(.farApart) ? 75 : 10), mix.has(.smallBuffers))
    entriesPerLedger = mix.has(.shortLedgers) ? 4 : 50_000
    // One read would pass a whole topic through the limit.
    if mix.has(.bandwidthLimit) { links.maxReadEntries = 2 }
    backup = mix.has(.backups) ? BackupPlot(every: .seconds(5)) : nil
  }

  /// One empty region that no mesh with backups has.
  static func rescue(_ dice: Dice) -> MeshShape {
    var shape = MeshShape()
    (shape.regions, shape.topics, shape.hasAdmin) = (names.suffix(1), [], true)
    (shape.brokers, shape.bookies, shape.roundTrip) = (dice.number(1...2), 2, .milliseconds(2))
    shape.entriesPerLedger = dice.pick([8, 50_000])
    return shape
  }

  mutating func arrange(_ layout: Layout, count: Int) {
    regions = Array(Self.names.prefix(count))
    (self.layout, relay) = (layout, layout.topology(of: regions))
  }

  /// Adds the relays that a message with this region list needs.
  func withRelays(_ list: [String], from origin: String) -> [String] {
    let relays = list.filter { $0 != origin }.flatMap { relay?.path(from: origin, to: $0) { $0 != regions.last } ?? [] }
    return list + Set(relays).subtracting(list).sorted()
  }

  func linkURL(of region: String) -> String { "pulsar+ssl://\(hosts(of: region, port: 6651))" }

  /// Where applications connect.
  func publicHosts(of region: String) -> [String] {
    hasProxies ? [ProxyHost.name(in: region)] : (1...brokers).map { "\(region)-broker-\($0)" }
  }

  func publicURL(of region: String) -> String {
    "pulsar://" + publicHosts(of: region).map { "\($0):6650" }.joined(separator: ",")
  }

  func adminURL(of region: String) -> String { "http://\(hosts(of: region, port: AdminHost.port))" }

  /// A region's record of itself, which only operations read.
  func ownRecord(of region: String) -> ClusterData {
    var record: ClusterData = ClusterData()
    guard hasAdmin else { return record }
    (record.serviceUrl, record.brokerServiceUrlTls) = (adminURL(of: region), linkURL(of: region))
    record.brokerServiceUrl = "pulsar://\(hosts(of: region, port: 6650))"
    return record
  }

  /// The regions that `region` is set up with, including itself.
  func initialRegions(of region: String) -> [String] {
    if story?.steps.contains(.addRegion) == true || mix?.has(.lateRegion) == true {
      return region == regions.last ? [region] : regions.dropLast()
    }
    return operation?.startsApart == true ? [region] : regions
  }

  /// All brokers of a region, as clients and links are given them.
  func hosts(of region: String, port: Int) -> String {
    (1...(region == Self.witness ? 1 : brokers)).map { "\(region)-broker-\($0):\(port)" }.joined(separator: ",")
  }

  /// What an operator sets in `region`.
  func policies(_ kind: Kind, in region: String) -> NamespacePolicies {
    var policies = NamespacePolicies(replicationClusters: initialRegions(of: region))
    policies.deduplicationEnabled = true
    policies.relay = relay
    if isCrowded, scenario == nil { policies.lagTarget = 100 }
    if kind == .plain { policies.replicationQuorum = quorum }
    if kind == .moving { policies.replicateSubscriptions = true }
    if keepsEverything || kind == .moving {
      policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    }
    if kind == .expiring { policies.messageTTLInSeconds = 1 }
    if kind == (region == regions.last ? .stuck : .resident) { policies.residencyDeny = regions.suffix(1) }
    return policies
  }
}
