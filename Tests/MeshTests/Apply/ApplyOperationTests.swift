import Catalog
import EventLoops
import JSONCoding
import Mesh
import MeshOperations
import TestSupport
import Testing

@Suite(.oneCore) struct ApplyOperationTests {
  private let us = StoringRegion("us")
  private let eu = StoringRegion("eu")
  private static let everything = """
    retentionTime: 1d, replicationQuorum: 2, grants: { shop: [produce, consume] }, policies: { messageTTL: 1h, \
    encryptionRequired: no, dispatchRate: { dispatchThrottlingRateInByte: 10M }, subscriptionTypesEnabled: [Shared, Failover], \
    backlogQuota: { destination_storage: { limitSize: 1G, policy: producer_exception } } }, \
    overrides: { eu: { policies: { messageTTL: 2h } } }
    """

  private func file(_ keys: String = everything, links: String = "[{ between: [us, eu] }]") -> String {
    "regions: { us: {}, eu: {} }\nlinks: \(links)\ntenants: { acme: {} }\nnamespaces:\n  acme/orders: { \(keys) }"
  }

  private func members() async throws -> MeshMembers {
    try await MeshMembers(
      connecting: [us, eu].map { ($0.name, $0.endpoint) }, group: MultiThreadedEventLoopGroup.singleton)
  }

  private func operation(_ text: String, prunes: Bool = false) async throws -> ApplyOperation {
    let members = try await members()
    var operation = ApplyOperation(try TopologyFile.parse(applying: text, file: "f").spec(), in: members)
    operation.prunes = prunes
    return operation
  }

  private func plan(_ text: String, prunes: Bool = false) async throws -> ApplyPlan {
    try await operation(text, prunes: prunes).plan()
  }

  private func apply(_ text: String, prunes: Bool = false) async throws {
    try await operation(text, prunes: prunes).run { _ in }
  }

  private func orders(_ region: StoringRegion) throws -> NamespacePolicies {
    try #require(region.state.namespaces["acme/orders"])
  }

  @Test func aPlanWritesNothingAndASecondRunHasNoSteps() async throws {
    #expect(try await plan(file()).steps.first == "join us and eu")
    #expect(us.state.writes.isEmpty && eu.state.writes.isEmpty)
    try await apply(file())
    #expect(try orders(us).replicationClusters == ["us", "eu"] && orders(eu).replicationQuorum?.regions == 2)
    #expect(try orders(us).messageTTLInSeconds == 3600 && orders(eu).messageTTLInSeconds == 7200)
    let again = try await plan(file(), prunes: true)
    #expect(again.steps == [] && again.unmanaged == [] && again.unreachable == [])
    let order = ["retention", "replication", "replicationQuorum"].map { "POST namespaces/acme/orders/\($0)" }
    #expect(eu.state.writes.filter(order.contains) == order)
  }

  @Test(arguments: 0..<12) func anInterruptedRunCanBeRepeated(writes: Int) async throws {
    eu.state.writesLeft = writes
    await #expect(throws: MeshError.self) { try await apply(file()) }
    eu.state.writesLeft = .max
    try await apply(file())
    #expect(try await plan(file(), prunes: true).steps == [])
    #expect(try orders(eu).replicationQuorum?.regions == 2)
  }

  @Test func onlyPruningRemovesAndItKeepsEveryCopy() async throws {
    try await apply(file())
    let alone = file("regions: [us]", links: "[]")
    let kept = try await plan(alone)
    #expect(kept.steps == [] && kept.prunable.contains("remove the link between us and eu"))
    #expect(
      kept.unmanaged == ["retention of acme/orders in us, which messages depend on", "namespace acme/orders in eu"])

    try await apply(alone, prunes: true)
    #expect(try orders(us).replicationClusters == ["us"] && orders(eu).replicationClusters == ["eu"])
    #expect(try orders(us).retentionPolicies != nil && orders(us).messageTTLInSeconds == nil)
    #expect(try orders(us).authPolicies?.namespaceAuth["shop"] == nil && us.state.clusters["eu"] == nil)
    #expect(try await plan(alone, prunes: true).steps == [])
  }

  @Test func aLinkThatAnotherNamespaceUsesIsNotPruned() async throws {
    try await apply(file())
    let plan = try await plan("regions: { us: {}, eu: {} }", prunes: true)
    #expect(
      plan.steps == [] && plan.unmanaged.contains("the link between us and eu, because namespace acme/orders uses it"))
  }

  @Test func anUnreachableRegionIsReportedAndNothingIsRemoved() async throws {
    try await apply(file())
    eu.state.isDown = true
    let changed = file("policies: { maxProducersPerTopic: 5 }")
    let plan = try await plan(changed, prunes: true)
    #expect(plan.unreachable.count == 1 && plan.steps == ["us: set maxProducersPerTopic of acme/orders to 5"])
  }

  @Test func aBrokenLinkIsNoMatch() async throws {
    try await apply(file())
    us.state.linkFaults = [LinkFault(.dns, "unknown host")]
    #expect(try await plan(file()).unreachable == ["us cannot reach eu: DNS: unknown host"])
  }

  @Test func aShorterRetentionGetsAWarning() async throws {
    try await apply(file("retentionTime: 2d"))
    #expect(try await plan(file("retentionTime: 3d")).findings.isEmpty)
    #expect(try await plan(file("retentionTime: 1d")).findings.map(\.severity) == [.warning])
  }

  @Test func aRetentionBelowTheBrokersDefaultGetsAWarning() async throws {
    try await apply(file(""))
    #expect(try await plan(file("retentionTime: 1d")).findings.isEmpty)
    eu.state.settings = ["defaultRetentionTimeInMinutes": "-1", "defaultRetentionSizeInMB": "-1"]
    #expect(try await plan(file("retentionTime: 1d")).findings.map(\.severity) == [.warning])
  }

  @Test func pruningKeepsWhatHoldsBackADefaultThatDiscards() async throws {
    try await apply(file("policies: { messageTTL: 30d, inactiveTopicPolicies: { deleteWhileInactive: false } }"))
    eu.state.settings = ["ttlDurationDefaultInSeconds": "60"]
    let kept = try await plan(file(""), prunes: true)
    #expect(kept.steps == [] && kept.unmanaged.count == 4)

    for region in [us, eu] { region.state.settings = ["brokerDeleteInactiveTopicsEnabled": "false"] }
    #expect(try await plan(file(""), prunes: true).steps.count == 4)
  }

  @Test func anExportMatchesAndHasNoCredentials() async throws {
    try await apply(file())
    us.state.tenants["acme"]?.adminRoles = ["no", "a: \"b\""]
    us.state.namespaces["acme/orders"]?.offloadPolicies = .object([
      "s3ManagedLedgerOffloadBucket": .string("007"), OffloadFields.thresholdBytes: .string("5"),
      OffloadFields.keyID: .string("AKIA"), OffloadFields.keySecret: .string("hunter2"),
    ])
    let text = try await MeshExport(reading: members(), parse: TopologyFile.spec).lines.joined(separator: "\n")
    #expect(text.contains("\"007\"") && !["AKIA", "hunter2", "***"].contains { text.contains($0) }, "\(text)")
    #expect(try await plan(text, prunes: true).steps == [], "\(text)")

    try await apply(text.replacing("\"007\"", with: "other"))
    let stored = OffloadFields(try orders(us).offloadPolicies)
    #expect(stored["s3ManagedLedgerOffloadBucket"] == "other" && stored[OffloadFields.keySecret] == "hunter2")
  }
}
