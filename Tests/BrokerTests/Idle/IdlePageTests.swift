import Catalog
import Failover
import TestSupport
import Testing
import Topics

@testable import Broker

@Suite(.oneCore) struct IdlePageTests {
  private let namespace: NamespaceName

  init() throws { namespace = try NamespaceName("a/one") }

  private func topic(_ name: String) throws -> TopicName { try TopicName("persistent://a/one/\(name)") }

  private func basis(_ regions: [String], configure: (inout BrokerConfiguration) -> Void = { _ in }) -> IdlePageBasis {
    var configuration = BrokerConfiguration(clusterName: "us")
    configure(&configuration)
    let own = NamespacePolicies(replicationClusters: regions)
    return IdlePageBasis(
      EffectivePolicies(configuration: configuration, namespace: own, topic: TopicPolicies()), namespace: own,
      replicates: true)
  }

  private func page(of count: Int, _ random: inout SeededGenerator) -> IdlePage {
    var page = IdlePage(basis: random.next())
    for _ in 0..<count {
      var profile = IdleProfile(subscriptions: .random(in: 0...2, using: &random), destinations: ["eu", "ap"])
      profile.replicas = Bool.random(using: &random) ? ["eu": .max, "ap": 0] : [:]
      profile.keys = [nil, .trimmed, .compactedLate].randomElement(using: &random) ?? nil
      profile.quorum = Bool.random(using: &random) ? ReplicationQuorum(regions: 2, maxLagMs: 5) : nil
      (profile.isReadyForFailover, profile.sleepsThroughEpochs) = (.random(using: &random), .random(using: &random))
      profile.backup = Bool.random(using: &random) ? BackupStanding(series: -5, base: 3) : nil
      page.entries[random.next()] = IdlePage.Entry(
        profile: profile, summary: IdleSummary(storageSize: .random(in: 0...1 << 40, using: &random)).packed,
        isEverDue: .random(using: &random))
    }
    return page
  }

  @Test(arguments: 0..<20) func aPageIsReadBackOrNotAtAll(seed: Int) {
    var random = SeededGenerator(seed: UInt64(seed))
    let page = page(of: seed * 3, &random)
    let bytes = page.encoded
    #expect(IdlePage(bytes, basis: page.basis) == page)
    #expect(IdlePage(bytes, basis: page.basis ^ 1) == nil)
    for _ in 0..<20 {
      var damaged = bytes
      let place = Int.random(in: bytes.indices, using: &random)
      damaged[place] ^= .random(in: 1...255, using: &random)
      #expect(IdlePage(damaged, basis: page.basis) == nil)
      #expect(IdlePage(Array(bytes[..<place]), basis: page.basis) == nil)
    }
  }

  @Test func whatDoesNotFitIsLeftOut() throws {
    var page = IdlePage(basis: 1)
    for number in UInt64(0)..<20 {
      page.entries[number] = IdlePage.Entry(
        profile: IdleProfile(hasUnknownLag: number == 0, destinations: []),
        summary: Array(repeating: 1, count: 60_000), isEverDue: false)
    }
    #expect(page.encoded.count <= IdlePage.maximumBytes)
    #expect(try #require(IdlePage(page.encoded, basis: 1)).entries.keys.sorted() == [1, 2, 3, 4])
  }

  @Test func theDigestDependsOnThePoliciesAndNotOnTheirOrder() {
    let regions = ["us", "eu", "ap", "sa", "af"]
    #expect(basis(regions).digest == basis(regions.reversed()).digest)
    let others = [
      basis(regions), basis(["us", "eu"]), basis(["us", "ap"]),
      basis(regions) { $0.brokerDeleteInactiveTopicsFrequency = .seconds(7) },
    ]
    #expect(Set(others.map(\.digest)).count == others.count)
  }

  @Test func manyChangesShareAWrite() throws {
    let ranges = IdlePageRange.all(in: namespace, keys: ["m", "t"].map { IdlePageRange.prefix(of: namespace) + $0 })
    #expect(ranges.map(\.through) == ["m", "t", nil])
    var (schedule, spare) = (IdlePageSchedule(threshold: 3), 0)
    for name in ["a", "m", "n", "x", "y"] { schedule.note(try topic(name)) }
    #expect(schedule.takeDue(among: ranges, spare: &spare) == [])
    #expect(!schedule.isUrgent)
    schedule.note(try topic("b"))
    #expect(schedule.takeDue(among: ranges, spare: &spare) == [ranges[0]])
    spare = 1
    #expect(schedule.takeDue(among: ranges, spare: &spare) == [ranges[2]])
    spare = 5
    #expect(schedule.takeDue(among: ranges, spare: &spare) == [ranges[1]])
    #expect(schedule.isEmpty && spare == 4)
  }

  @Test func whatHappenedDuringTheReadWins() throws {
    let index = IdleTopics(on: testLoops.next())
    let (loaded, closed, quiet) = (try topic("loaded"), try topic("closed"), try topic("quiet"))
    let record = IdleTopics.Record(profile: IdleProfile(replicas: ["eu": 1]), summary: IdleSummary(), dueMs: nil)
    let (found, rules) = ([loaded, closed, quiet].map { (name: $0, record: record) }, basis(["us", "eu"]).rules)
    index.apply(rules, regions: ["eu"], to: namespace)
    index.beginRestoring(namespace)
    index.forget(loaded)
    index.discover(closed, isReplicated: true)
    #expect(index.restore(found, under: basis(["us"]).rules) == [])
    #expect(index.restore(found, under: rules) == [quiet])
    #expect(index[closed]?.profile.hasUnknownLag == true)
  }
}
