@testable import Catalog
import EventLoops
import Failover
import TestSupport
import Testing
@testable import Topics

@testable import Broker

/// The comparisons of real regions on which shared message IDs depend.
@Suite(.oneCore, .virtualTime) struct SeriesComparisonTests {
  private let topic: TopicName
  private var namespace: NamespaceName { topic.namespace }

  init() throws { topic = try GeoPair.topic("compared") }

  private func home(_ region: GeoRegion) -> NamespaceHome { region.broker.resolver.home(of: namespace) }

  /// It reaches `eu` over the link.
  private func comparison(_ pair: GeoPair, target: String = "us") -> SeriesComparison {
    let linked = LinkedRegion(region: "eu", replication: pair.us.broker.replication)
    return SeriesComparison(
      namespace, target: target, home: home(pair.us), sites: ["us": pair.us.broker.failover, "eu": linked])
  }

  private func publish(_ pair: GeoPair) async throws {
    try await TestProducer("first", to: topic, in: pair.us).send(5)
    await eventually { try await pair.eu.stored(topic).count == 5 }
  }

  /// Forced if there are no other regions.
  private func failOver(to target: GeoRegion, from others: GeoRegion..., holds: Bool = false) async throws {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds) = (others.isEmpty, holds)
    if !others.isEmpty { options.messageIDs = .shared }
    options.address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(target.port)"))
    var sites: [String: any FailoverSite] = [:]
    for region in others + [target] { sites[region.name] = region.broker.failover }
    _ = try await FailoverCoordinator(namespace, sites: sites).run(to: target.name, options)
  }

  private func cut(_ pair: GeoPair, _ isCut: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(isCut)
      if isCut { try await relay.reset() }
    }
  }

  @Test func unloadedTopicsAreComparedWithoutLoading() async throws {
    let unloadSoon: @Sendable (inout BrokerConfiguration) -> Void = { $0.topicIdleUnloadTime = .seconds(2) }
    try await GeoPair.with(
      configureUS: unloadSoon, configureEU: unloadSoon,
      body: { pair in
        try await publish(pair)
        let brokers = [pair.us.broker, pair.eu.broker]
        await eventually(within: .seconds(300)) { !brokers.contains { $0.directory.isPresent(topic) } }
        for target in ["us", "eu"] {
          let found = await comparison(pair, target: target).preview()
          #expect(found.difference == nil && found.needsLocalHistory == (target == "eu"))
        }
        #expect(!brokers.contains { $0.directory.isPresent(topic) })
      })
  }

  @Test(arguments: [false, true]) func aLocalMessageIsFoundAmongThoseOnTheirWay(hasLocal: Bool) async throws {
    try await GeoPair.with(
      delay: .milliseconds(100),
      body: { pair in
        try await publish(pair)
        let producer = TestProducer("p", to: topic, in: pair.us)
        try await producer.send(1) { $0.replicateTo = hasLocal ? ["us"] : ["us", "eu"] }
        try await producer.send(3)
        let traffic = Task(on: pair.us.broker.context.group.any()) {
          for _ in 0..<40 {
            try await producer.send(1)
            try await pause(for: .milliseconds(50))
          }
        }
        #expect(await comparison(pair).preview().difference?.kind == (hasLocal ? .localMessages : nil))
        try await traffic.value
      })
  }

  @Test func theConfirmationSeesWhatFollowedTheComparison() async throws {
    try await GeoPair.with { pair in
      try await publish(pair)
      let comparison = comparison(pair)
      let prepared = await comparison.prepare(attempt: 1)
      #expect(prepared.difference == nil && !prepared.needsLocalHistory)
      let producer = TestProducer("p", to: try GeoPair.topic("new"), in: pair.eu)
      try await producer.send(1)
      let confirmed = await comparison.confirm(prepared, attempt: 1)
      #expect(confirmed.difference == nil && confirmed.needsLocalHistory)
      try await producer.send(1) { $0.replicateTo = ["eu"] }
      try await producer.send(1)
      #expect(await comparison.confirm(prepared, attempt: 1).difference?.region == "eu")
      try await pair.us.broker.subscriptions.createSubscription("s", on: topic)
      #expect(await comparison.preview().difference?.kind == .unreplicatedSubscription)
    }
  }

  @Test(arguments: [(0, false), (2, false), (2, true)])
  func aForcedFailoverIsJudgedWhenTheLostRegionReturns(late: Int, holds: Bool) async throws {
    try await GeoPair.with { pair in
      try await publish(pair)
      try await failOver(to: pair.us, from: pair.eu)
      try await cut(pair, true)
      if late > 0 { try await TestProducer("late", to: topic, in: pair.us).send(late) }
      try await failOver(to: pair.eu, holds: holds)
      try await TestProducer("next", to: topic, in: pair.eu).send(3)
      try #require(home(pair.eu).awaitsConfirmation)
      try await cut(pair, false)
      await eventually(within: .seconds(120)) { !home(pair.eu).awaitsConfirmation && home(pair.us) == home(pair.eu) }
      #expect((home(pair.us).sharedIDs?.isConfirmed == true) == (late == 0))
    }
  }
}
