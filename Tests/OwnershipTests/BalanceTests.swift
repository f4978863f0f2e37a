import Catalog
import EventLoops
import MetadataStore
import TestSupport
import Testing

@testable import Ownership

/// Brokers `b0:80`, `b1:80`, … whose handovers take no time.
private struct Fleet {
  var map = RegionMap()
  var namespaces: [NamespaceName: Placement.Namespace] = [:]
  /// The share of a broker that each bundle uses.
  var costs: [BundleName: Double] = [:]

  init(brokers: Int) { for number in 0..<brokers { add(number) } }

  mutating func add(_ number: Int) {
    let nowhere = BrokerAddress(serviceURL: "", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
    map.sessions["\(number)"] = BrokerSession(
      id: "\(number)", broker: "b\(number):80", process: "", listeners: .init(own: nowhere))
  }

  mutating func create(_ text: String, bundles: Int, group: String? = nil) throws -> NamespaceName {
    let (name, bundles) = (try NamespaceName(text), BundleMap(BundlesData(count: bundles)))
    namespaces[name] = .init(bundles: bundles, antiAffinityGroup: group)
    map.tables[name] = OwnerTable().divided(bundles)
    try settle()
    return name
  }

  var loads: [String: LoadReport] {
    var loads: [String: LoadReport] = [:]
    for (broker, own) in Dictionary(grouping: costs, by: { map.owner(of: $0.key)?.broker ?? "" }) {
      var report = LoadReport()
      report.cpu = own.reduce(0) { $0 + $1.value }
      report.complete(
        with: own.reduce(into: [:]) { $0[$1.key] = Traffic(sessions: 1, messagesPerSecond: Int($1.value * 1e6)) },
        .init())
      loads[broker] = report
    }
    return loads
  }

  var placement: Placement { Placement(map, namespaces, loads: loads, threshold: 0.1) }

  mutating func settle(_ moves: [Shedder.Move] = []) throws {
    var placement = placement
    for (name, var table) in map.tables {
      placement.settle(name, &table)
      for move in moves where move.bundle.namespace == name {
        try placement.unload(move.bundle, to: move.broker, &table)
      }
      for session in Set(table.spans.filter { $1.next != nil }.map(\.holder.owner)) {
        table.handOver(from: session) { _ in true }
      }
      map.tables[name] = table
    }
  }

  /// The owner of each bundle, sorted: `0011`.
  func owners(_ name: NamespaceName) -> String { (map.tables[name]?.spans ?? []).map(\.holder.owner).sorted().joined() }
}

@Suite(.oneCore) struct BalanceTests {
  @Test func bundlesLeaveTheDeadAndTheDrained() throws {
    var fleet = Fleet(brokers: 3)
    let name = try fleet.create("a/b", bundles: 6)
    #expect(fleet.owners(name) == "001122")
    fleet.map.sessions["2"] = nil
    try fleet.settle()
    #expect(fleet.owners(name) == "000111")
    fleet.map.rules.draining = ["b0:80"]
    try fleet.settle()
    #expect(fleet.owners(name) == "111111")
    fleet.map.sessions["1"] = nil
    try fleet.settle()
    #expect(fleet.owners(name) == "000000")
  }

  @Test func anIsolatedNamespaceHasItsBrokersToItself() throws {
    var fleet = Fleet(brokers: 3)
    let (gold, rest) = try (fleet.create("gold/a", bundles: 3), fleet.create("golden/a", bundles: 4))
    fleet.map.rules.isolation["p"] = IsolationPolicy(
      namespaces: ["gold/.*"], primary: ["b0"], secondary: ["b1:80"],
      auto_failover_policy: .init(
        policy_type: "min_available", parameters: ["min_limit": "1", "usage_threshold": "80"]))
    try fleet.settle()
    #expect(fleet.owners(gold) == "001" && fleet.owners(rest) == "1122")
    fleet.map.sessions["0"] = nil
    try fleet.settle()
    #expect(fleet.owners(gold) == "111")
    fleet.map.sessions["1"] = nil
    try fleet.settle()
    #expect(!fleet.owners(gold).contains("2"))
  }

  @Test func namespacesOfOneGroupShareNoFailureDomain() throws {
    var fleet = Fleet(brokers: 4)
    fleet.map.rules.domains = ["x": .init(brokers: ["b0:80", "b1:80"]), "y": .init(brokers: ["b2:80", "b3:80"])]
    let names = try [fleet.create("t/a", bundles: 4, group: "g"), fleet.create("t/b", bundles: 4, group: "g")]
    #expect(names.map(fleet.owners) == ["0011", "2233"])
  }

  @Test func aNewBrokerGetsOnlyBundlesWithoutClientsAtOnce() throws {
    var fleet = Fleet(brokers: 1)
    let name = try fleet.create("a/b", bundles: 4)
    for range in BundleMap(BundlesData(count: 4)).ranges.dropFirst() { fleet.costs[BundleName(name, range)] = 0.01 }
    fleet.add(1)
    var placement = fleet.placement
    #expect(Shedder.spread(&placement).map(\.bundle.range.lower) == [0])
  }

  /// Half of the brokers are new and empty, a few bundles carry most of the load, and it varies by a tenth in each round. There is no
  /// grace period, which would hide a bundle that wants to go back.
  @Test(arguments: 1...3 as ClosedRange<UInt64>) func fiftyBrokersWithSkewedLoadComeToRest(seed: UInt64) throws {
    var (fleet, dice, settings) = (Fleet(brokers: 25), Dice(seed: seed), BalanceConfiguration())
    var usual: [(BundleName, Double)] = []
    for number in 0..<10 {
      let name = try fleet.create("t/n\(number)", bundles: 50)
      usual += BundleMap(BundlesData(count: 50)).ranges.map {
        (BundleName(name, $0), 0.25 / .random(in: 1...25, using: &dice))
      }
    }
    for number in 25..<50 { fleet.add(number) }
    settings.gracePeriod = .zero
    var (shedder, homes, counts) = (Shedder(settings), [BundleName: Set<String>](), [Int]())
    for round in 0..<40 {
      for (bundle, cost) in usual { fleet.costs[bundle] = cost * .random(in: 0.9...1.1, using: &dice) }
      var placement = fleet.placement
      let moves = shedder.shed(&placement, now: .uptimeNanoseconds(0) + .seconds(Int64(60 * round)))
      for move in moves {
        #expect(homes[move.bundle]?.contains(move.broker) != true)
        homes[move.bundle, default: []].insert(fleet.map.owner(of: move.bundle)?.broker ?? "")
      }
      if !moves.isEmpty { try fleet.settle(moves) }
      counts.append(moves.count)
    }
    let loads = fleet.placement.brokers.map(\.load)
    let mean = loads.reduce(0, +) / 50
    #expect(loads.allSatisfy { abs($0 - mean) < 0.15 }, "\(loads)")
    #expect(counts.prefix(2) == [0, 0] && counts[2] > 25 && counts.suffix(20).reduce(0, +) <= 10, "\(counts)")
  }
}
