import Catalog
import EventLoops
import Failover
import Statistics
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct FailoverOperationTests {
  private let us = FakeRegion("us", peers: ["eu"])
  private let eu = FakeRegion("eu", peers: ["us"])
  private let skipping = SubscriptionCopyStats(subscription: "s", region: "eu", staleSeconds: 0, wouldSkip: true)

  private func mesh() async throws -> FailoverMesh {
    try await FailoverMesh(
      RegionSet([us.endpoint, eu.endpoint], group: MultiThreadedEventLoopGroup.singleton), timeout: .seconds(5))
  }

  private func failover() async throws -> FailoverOperation {
    try await FailoverOperation(.publicDefault, to: "eu", in: mesh())
  }

  private func failure(of operation: some MeshOperation) async -> String {
    await #expect(throws: MeshError.self) { _ = try await operation.run { _ in } }?.description ?? ""
  }

  @Test func aPlanChangesNothingAndTheRunTakesItsSteps() async throws {
    let operation = try await failover()
    let plan = try await operation.plan()
    #expect(plan.steps.count == 4 && us.methods.union(eu.methods) == ["GET"])
    let lines = NIOLockedValueBox<[String]>([])
    _ = try await operation.run(plan) { progress in lines.withLockedValue { $0 += progress.lines } }
    #expect(lines.withLockedValue { $0 } == plan.progressLines)
    #expect(us.home.region == "eu" && eu.home == us.home)

    _ = try await HomeOperation(.release, of: .publicDefault, in: mesh()).run { _ in }
    #expect(us.home.region == nil && eu.home == us.home)
  }

  @Test(arguments: [false, true]) func onlyAPlannedFailoverWaitsForUnloadedTopics(isForced: Bool) async throws {
    for region in [us, eu] { region.state.withLockedValue { $0.unchecked = [0, 2000, 1000] } }
    var operation = try await failover()
    operation.isForced = isForced
    #expect(try await operation.plan().lines.joined().contains("unchecked topics") == isForced)
  }

  @Test func aTopicThatWasNotInspectedFailsTheCheckOfVoidInputs() async throws {
    let standby = try await mesh().region("eu")
    #expect(try await VoidInputCheck.problems(of: .publicDefault, in: standby, active: "us").isEmpty)
    eu.state.withLockedValue { $0.inspectionProblems = ["failed to load t"] }
    let error = await #expect(throws: FailoverError.self) {
      try await VoidInputCheck.problems(of: .publicDefault, in: standby, active: "us")
    }
    #expect(error.map { "\($0)".contains("eu: failed to load t") } == true)
  }

  @Test func aRunRefusesAPlanWithProblems() async throws {
    us.state.withLockedValue { $0.copies = (skipping, skipping) }
    var operation = try await failover()
    let reason = await failure(of: operation)
    #expect(reason.contains("--ignore-problems") && us.methods.union(eu.methods) == ["GET"])
    operation.ignoresProblems = true
    _ = try await operation.run { _ in }
    #expect(us.home.region == "eu")
  }

  @Test(arguments: [nil, 0] as [Double?])
  func aCopyThatTurnsOutToSkipCancelsTheFailover(staleSeconds: Double?) async throws {
    us.state.withLockedValue {
      $0.copies = (SubscriptionCopyStats(subscription: "s", region: "eu", staleSeconds: staleSeconds), skipping)
    }
    let reason = try await failure(of: failover())
    #expect(reason == "consumers would skip messages. The failover was cancelled, and all regions are active.")
    #expect(us.home.region == nil && us.home.transition == nil && eu.home == us.home)
  }

  @Test func aSchemeThatOnlyTheOldRegionOffersIsAWarning() async throws {
    us.state.withLockedValue { $0.tlsURL = "pulsar+ssl://us.invalid:6651" }
    var operation = try await failover()
    let lacking = try await operation.plan().lines.joined(separator: " ")
    #expect(lacking.contains("eu has no URL with their scheme") && !lacking.contains("No problems found"))
    operation.serviceURLs = ["pulsar+ssl://eu.invalid:6651"]
    let complete = try await operation.plan().lines.joined(separator: " ")
    #expect(!complete.contains("eu has no URL with their scheme"))
  }

  @Test func clientsThatAnEarlierReleaseCannotCountAreNotReportedAsNone() async throws {
    let result = try await failover().run { _ in }.awaitingClients(until: .distantFuture)
    #expect(result.clients?.arrived == nil && result.lines.contains("  Not counted in us: it runs an earlier release"))
  }

  @Test func aTargetOfAnEarlierReleaseIsExplained() async throws {
    _ = try await failover().run { _ in }
    // A standby is not asked for its clients, so storing the count is the first call that fails.
    let back = try await FailoverOperation(.publicDefault, to: "us", in: mesh()).run { _ in }
    #expect(back.lines.contains("  Not counted in us: it runs an earlier release"))
    let regions = try await mesh()
    let error = await #expect(throws: MeshError.self) {
      _ = try await MovedClients.dismiss(.publicDefault, in: regions)
    }
    #expect(error?.description.hasPrefix("region us runs an earlier release") == true)
  }

  @Test func aPlanThatCannotConnectWarnsAboutTheAddressOfAClusterRecord() async throws {
    var operation = try await failover()
    let recorded = try await operation.plan().lines.joined(separator: " ")
    #expect(recorded.contains("eu has no public address, so clients get pulsar://eu.invalid:6650"))
    operation.serviceURLs = ["pulsar://public.invalid:6650"]
    let chosen = try await operation.plan().lines.joined(separator: " ")
    #expect(!chosen.contains("no public address"))
  }

  @Test func theTopicsOfARegionThatOnlyReceivesDoNotCancelTheFailover() async throws {
    let regions = RegionSet([us.endpoint, FakeRegion("eu").endpoint], group: MultiThreadedEventLoopGroup.singleton)
    let mesh = try await FailoverMesh(regions, timeout: .seconds(5))
    #expect(try await FailoverOperation(.publicDefault, to: "us", in: mesh).run { _ in }.home?.region == "us")
  }

  @Test func anActivationWhoseAnswerIsLostSucceeds() async throws {
    eu.state.withLockedValue { $0.losesActivationAnswer = true }
    let result = try await failover().run { _ in }
    #expect(result.home?.region == "eu" && us.home == result.home)
  }

  @Test func aLostRegionNeedsForceAndAHoldCannotBeAddedLater() async throws {
    us.state.withLockedValue { $0.isDown = true }
    var operation = try await failover()
    #expect(await failure(of: operation).contains("add --force"))
    operation.isForced = true
    operation.isStrict = true
    let plan = try await operation.plan()
    #expect(operation.rejectsWarnings(of: plan) && plan.unchecked.contains { $0.subject.hasSuffix("grants of us") })
    let result = try await operation.run { _ in }
    #expect(eu.home.takeover?.regions == ["us"] && result.loss?.count == 1)
    operation.holds = true
    #expect(await failure(of: operation).contains("--hold cannot be added"))
  }
}
