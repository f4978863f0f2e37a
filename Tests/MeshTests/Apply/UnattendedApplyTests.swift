import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct UnattendedApplyTests {
  private let mesh = StoringMesh()

  private func file(_ keys: String, tenant: String = "") -> String {
    StoringMesh.file("a/b: { \(keys) }", tenant: tenant)
  }

  @Test(arguments: [
    "regions: [eu]", "sendTo: [us]", "topicPolicies: { t: { replication: [us] } }",
    "globalTopicPolicies: { t: { replication: [eu] } }",
  ])
  func aBacklogIsDiscardedOnlyWithAllowLoss(keys: String) async throws {
    try await mesh.apply(file("grants: { shop: consume }"))
    mesh.us.state.backlogs["a/b"] = 100
    mesh.us.state.writes = []
    let error = await #expect(throws: MeshError.self) { try await mesh.apply(file(keys)) }
    #expect(error?.lines.contains("us has not replicated up to 100 messages of a/b to eu") == true)
    #expect(mesh.us.state.writes == [])
    try await mesh.apply(file(keys), allowsLoss: true)
    #expect(try await mesh.plan(file(keys)).steps == [])
  }

  @Test func aLinkStaysForTheBacklogOfOneTopic() async throws {
    try await mesh.apply(file("sendTo: [], topicPolicies: { t: { replication: [us, eu] } }"))
    mesh.us.state.backlogs["a/b"] = 1
    await #expect(throws: MeshError.self) { try await mesh.apply("regions: { us: {}, eu: {} }") }
    #expect(mesh.us.state.clusters["eu"] != nil)
  }

  @Test func onlyMessagesFromBeforeTheWaitCount() throws {
    func remainder(_ messages: UInt64?, age: Double?, to target: String = "eu") throws -> String? {
      let row = NamespaceLag(
        namespace: "a/b", to: "eu", behindSeconds: age, behindMessages: messages, behindBytes: nil, worstTopic: nil,
        phase: .streaming, reason: "", topics: 1)
      let report = LagReport(region: "us", incarnation: 1, asOfMs: 0, links: [], namespaces: [row])
      return BacklogWait.Reading(report, after: .seconds(5)).remainder(of: try NamespaceName("a/b"), to: target)
    }
    #expect(try remainder(9, age: 3.9) == nil)
    #expect(try remainder(9, age: 4.999) == "up to 9 messages")
    #expect(try remainder(nil, age: nil) == "an unknown number of messages")
    #expect(try remainder(0, age: 0, to: "ap") == "an unknown number of messages")
  }

  @Test(arguments: [
    ("POST namespaces/a/b", "messageTTL: 5"), ("GET topic-policies/a/b", ""), ("none", "allowedClusters: [eu]"),
  ])
  func oneNamespaceDoesNotStopAnother(refused: String, policies: String) async throws {
    try await mesh.apply(StoringMesh.file("a/b: {}, a/c: { grants: { shop: consume } }", tenant: "adminRoles: [boss]"))
    mesh.us.state.refused = refused
    let text = StoringMesh.file("a/b: { policies: { \(policies) } }, a/c: {}", tenant: "regions: [us]", links: "[]")
    await #expect(throws: MeshError.self) { try await mesh.apply(text) }
    let state = mesh.us.state
    #expect(state.namespaces["a/c"]?.authPolicies?.namespaceAuth.isEmpty == true)
    #expect(state.namespaces["a/b"]?.replicationClusters == ["us", "eu"] && state.clusters["eu"] != nil)
    #expect(state.tenants["a"] == TenantInfo(allowedClusters: ["us", "eu"]))
  }

  @Test func aClosedRegionIsLeftToItsRefill() async throws {
    mesh.eu.state.isClosed = true
    try await mesh.apply(file(""))
    #expect(mesh.eu.state.writes == [] && mesh.us.state.namespaces["a/b"]?.replicationClusters == ["us"])
    #expect(try await mesh.plan(file("")).unreachable.first?.hasPrefix("region eu is closed") == true)
    await #expect(throws: MeshError.self) { try await mesh.export() }
  }

  @Test(arguments: [
    ("eu", false, ["prod-eu"], false), ("prod-eu", false, ["prod-eu"], false), ("EU", false, ["EU"], true),
    ("eu", true, ["eu", "prod-eu"], true),
  ])
  func aDenyListAcceptsBothNames(name: String, hasTwin: Bool, denied: [String], warns: Bool) async throws {
    let mesh = StoringMesh(eu: StoringRegion("prod-eu"))
    if hasTwin { mesh.us.state.clusters["eu"] = ClusterData() }
    let rule = "enforcedResidencyDeny: [\(name)]"
    let text = file("policies: { residencyDeny: [\(name)], \(rule) }", tenant: rule)
    #expect(try await mesh.plan(text, prunes: false).findings.count { $0.severity == .warning } == (warns ? 3 : 0))
    // The rules also stay while the region cannot say what its cluster name is.
    for isDown in [false, true] {
      mesh.eu.state.isDown = isDown
      try await mesh.apply(text, prunes: false)
      #expect(mesh.us.state.namespaces["a/b"]?.residencyDeny == denied)
      #expect(mesh.us.state.enforced == ["a": denied, "a/b": denied])
    }
  }

  @Test func aRuleIsLiftedAfterWhatReplacesIt() async throws {
    try await mesh.apply(file("", tenant: "enforcedResidencyDeny: [eu]"))
    mesh.us.state.writes = []
    try await mesh.apply(file("policies: { residencyDeny: [eu] }", tenant: "enforcedResidencyDeny: []"))
    try await mesh.apply(file("sendTo: [us]"))
    #expect(
      mesh.us.state.writes == [
        "POST namespaces/a/b/residencyDeny", "POST tenants/a/enforcedResidencyDeny", "POST namespaces/a/b/replication",
        "DELETE namespaces/a/b/residencyDeny",
      ])
  }

  @Test func allowedClustersFollowTheReplicationClusters() async throws {
    for regions in [["us"], ["eu", "us"], ["us"]] {
      try await mesh.apply(file("regions: \(regions), policies: { allowedClusters: \(regions) }"))
      #expect(mesh.us.state.namespaces["a/b"]?.allowedClusters == regions)
    }
  }

  @Test(arguments: [
    ("subscriptionGrants: { s: [shop] }", "subscriptionGrants: {}"),
    ("topicGrants: { t: { shop: consume } }", "topicGrants: {}"),
    ("topicPolicies: { t: { maxProducers: 1 } }", "topicPolicies: {}"),
    ("globalTopicPolicies: { t: { maxMessageSize: 1Mi } }", "globalTopicPolicies: {}"),
    ("policies: { allowedClusters: [us, eu] }", "policies: { allowedClusters: [] }"),
    ("policies: { enforcedResidencyDeny: [ap] }", "policies: { enforcedResidencyDeny: [] }"),
  ])
  func aNewKindIsPrunedOnlyWithItsKey(declared: String, empty: String) async throws {
    try await mesh.apply(file(declared))
    let kept = try await mesh.plan(file("policies: {}"))
    #expect(kept.steps == [] && kept.unmanaged.count == 2)
    try await mesh.apply(file(empty))
    #expect(try await mesh.plan(file("")).unmanaged == [])
  }

  @Test func aSeparatedRegionsGlobalPolicyMustBeDecided() async throws {
    try await mesh.apply(file("sendTo: []"))
    let topic = try TopicName("persistent://a/b/t")
    var entry = TopicPolicyEntry(topic: "\(topic)", local: TopicPolicies())
    entry.global.messageTTLInSeconds = 5
    mesh.eu.state.topics[topic] = entry
    let refused = try await mesh.plan(file(""))
    let lines: [String] = refused.findings.flatMap(\.lines)
    #expect(refused.hasProblems)
    #expect(lines.joined(separator: " ").contains("replication enable a/b --regions "))
    #expect(try await mesh.plan(file("globalTopicPolicies: { t: { messageTTL: 1h } }")).hasProblems == false)
  }

  @Test func pruningKeepsATopicsExceptionFromExpiry() async throws {
    try await mesh.apply(file("policies: { messageTTL: 1h }, topicPolicies: { t: { messageTTL: 0 } }"))
    let plan = try await mesh.plan(file("policies: { messageTTL: 1h }, topicPolicies: {}"))
    #expect(plan.steps == [] && plan.unmanaged.count == 2)
  }

  @Test func anExportNamesWhatItOmits() async throws {
    try await mesh.apply(file("grants: { shop: consume }, topicPolicies: { t: { maxProducers: 1 } }"))
    mesh.us.state.namespaces["a/b"]?.bundles = BundlesData(count: 16)
    mesh.us.state.namespaces["a/b"]?.authPolicies?.namespaceAuth["odd"] = ["fly"]
    mesh.eu.state.topics[try TopicName("a/b/t")]?.local.properties = ["team": "shop"]
    #expect(
      try await mesh.export().notes == [
        "the file omits bundles of a/b in us.", "the file omits properties of persistent://a/b/t in eu.",
        "the file omits the invalid grant/odd of a/b in us.",
      ])
  }

  @Test func theCostIsLinearInNamespaces() async throws {
    func cost(_ count: Int) async throws -> Int {
      let mesh = StoringMesh()
      for keys in ["", "regions: [us]"] {
        try await mesh.apply(StoringMesh.file((0..<count).map { "a/n\($0): { \(keys) }" }.joined(separator: ", ")))
      }
      return mesh.us.state.answeredBytes
    }
    let few = try await cost(5)
    #expect(try await cost(50) <= 10 * few)
  }
}
