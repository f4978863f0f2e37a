import Inputs
import TestSupport
import Testing

@testable import Catalog
@testable import MeshOperations

@Suite(.oneCore) struct JoinPlanTests {
  private let orders: NamespaceName
  private let secured: [String: String] = [
    "authenticationEnabled": "true", "authorizationEnabled": "true", "brokerClientAuthenticationPlugin": "token",
    "authenticationProviders": "token,tls",
  ]

  init() throws { orders = try NamespaceName("acme/orders") }

  /// - Parameter ca: the fingerprint of its CA; nil for a region of an earlier release.
  private func region(_ name: String, at host: String? = nil, advertising told: String? = nil, ca: String? = "root")
    throws
    -> JoiningRegion
  {
    let host = host ?? "\(name).example.com"
    var own = ClusterData()
    own.serviceUrl = "http://\(told ?? host):8080"
    own.brokerServiceUrlTls = "pulsar+ssl://\(told ?? host):6651"
    return JoiningRegion(
      name: name, adminURL: try ServiceURLText.read("http://\(host):8080", schemes: [.init("http", port: 80)]),
      own: own,
      certificates: .init(chain: "\(name).crt", key: "\(name).key", trusted: "ca.crt"),
      trust: ca.map {
        RegionTrust(
          authorities: [RegionAuthority(pem: $0, fingerprint: $0, subject: "CA", expiresAtMs: 1)], inUse: [$0],
          trusted: [$0], linkNames: [name])
      })
  }

  /// Plans and applies a join, and checks that nothing is left to do.
  @discardableResult
  private func join(_ regions: inout [JoiningRegion], _ namespaces: [NamespaceName] = [], relay: RelayTopology? = nil)
    throws -> JoinPlan
  {
    let plan = try JoinPlan(regions, namespaces: namespaces, relay: relay)
    for change in plan.changes {
      let index = try #require(regions.firstIndex { $0.name == change.region })
      let path = change.path.split(separator: "/").dropFirst(2).map(String.init)
      func body<Value: Decodable>() throws -> Value {
        try PolicyJSON.decode(Value.self, from: change.body ?? [], what: "body")
      }
      switch path[0] {
      case "clusters": regions[index].clusters[path[1]] = try body() as ClusterData
      case "peers": regions[index].peers[path[1]] = try body() as PeerRegion
      case "witnesses": regions[index].witnesses?.append(path[1])
      case "tenants": regions[index].tenants[path[1]] = try body() as TenantInfo
      default:
        let name = try NamespaceName(tenant: path[1], localName: path[2])
        var policies = regions[index].namespaces[name] ?? NamespacePolicies()
        if path.count == 3 { policies = try body() }
        if path.last == "replication" { policies.replicationClusters = try body() }
        if path.last == "relay" { policies.relay = try body() as RelayTopology }
        if path.count == 5 {
          var auth = policies.authPolicies ?? AuthPolicies()
          auth.namespaceAuth[path[4]] = try body() as [String]
          policies.authPolicies = auth
        }
        regions[index].namespaces[name] = policies
      }
    }
    #expect(try JoinPlan(regions, namespaces: namespaces, relay: relay).changes.map(\.summary) == [])
    return plan
  }

  @Test func aSenderWithoutTLSNeedsNoAdmission() throws {
    var regions = [try region("us"), try region("eu")]
    try join(&regions, [orders])
    regions[0].namespaces[orders]?.replicationClusters = ["us"]
    regions[0].peers["eu"] = nil
    let plain = RegionTrust(authorities: [], inUse: [], trusted: [], linkNames: [])
    for index in regions.indices { regions[index].trust = plain }
    #expect(RemovedSender.all(among: regions, in: orders).isEmpty)
  }

  @Test func aRemovedRegionThatStillSendsIsToldFromOneWayReplication() throws {
    var regions = [try region("us", ca: "one"), try region("eu", ca: "two")]
    try join(&regions, [orders])
    regions[0].namespaces[orders]?.replicationClusters = ["us"]
    #expect(RemovedSender.all(among: regions, in: orders).isEmpty)
    regions[0].peers["eu"] = nil
    let expected = RemovedSender(region: "eu", namespace: orders, destinations: ["us"])
    #expect(RemovedSender.all(among: regions, in: orders) == [expected])
    regions[1].namespaces[orders]?.replicationClusters = ["eu"]
    #expect(RemovedSender.all(among: regions, in: orders).isEmpty)
  }

  @Test func aWitnessGetsLinksAndNoNamespace() throws {
    var regions = try ["us", "eu", "ap"].map { try region($0, ca: "ca-\($0)") }
    regions[2].witnesses = ["ap"]
    let error = #expect(throws: MeshError.self) { try JoinPlan(regions, namespaces: []) }
    #expect(error?.description.contains("earlier release") == true)
    (regions[0].witnesses, regions[1].witnesses) = ([], [])
    #expect(throws: MeshError.self) { try JoinPlan(Array(regions[1...]), namespaces: [orders]) }
    try join(&regions, [orders])
    #expect(regions[0].witnesses == ["ap"] && regions[0].peers["ap"]?.namespaces == [])
    #expect(regions[0].tenants["acme"]?.allowedClusters == ["us", "eu"])
    #expect(regions[0].namespaces[orders]?.replicationClusters == ["us", "eu"])
    #expect(regions[2].namespaces.isEmpty && regions[2].peers.keys.sorted() == ["eu", "us"])

    // It has lost its disk, and made a new CA.
    regions[2] = try region("ap", ca: "new")
    regions[2].witnesses = ["ap"]
    try join(&regions)
    #expect(regions[1].peers["ap"]?.authorities.map(\.fingerprint) == ["new"])
  }

  @Test func aVoterCannotLeave() throws {
    var us = LeavingRegion(name: "us", others: ["ap"], clusters: ["eu", "ap"])
    us.namespaces[orders] = NamespacePolicies()
    #expect(try LeavePlan([us], namespaces: []).changes.map(\.summary) == ["removed cluster ap"])
    us.voters["acme/orders"] = ["us", "eu", "ap"]
    let error = #expect(throws: MeshError.self) { try LeavePlan([us], namespaces: []) }
    #expect(error?.description.contains("failover auto disable acme/orders") == true)
  }

  @Test func spokesKnowEachOtherByNameUntilTheyAreJoined() throws {
    var regions = [try region("us"), try region("eu"), try region("ap")]
    for index in regions.indices { regions[index].authentication = .init(secured) }
    let hub = RelayTopology(links: ["us": ["ap"], "eu": ["ap"], "ap": ["us", "eu"]])
    let steps = try join(&regions, [orders], relay: hub).changes.compactMap { $0.path.split(separator: "/").last }
    #expect(try #require(steps.lastIndex(of: "relay")) < #require(steps.firstIndex(of: "replication")))
    #expect(regions[0].clusters["eu"] == ClusterData())
    #expect(regions[0].peers["eu"] == nil)
    #expect(regions[0].namespaces[orders]?.authPolicies?.namespaceAuth["eu"] == nil)
    #expect(regions[0].namespaces[orders]?.replicationClusters.sorted() == ["ap", "eu", "us"])
    try join(&regions)
    #expect(regions[0].peers["eu"]?.certificateOnly == true, "the brokers' own token must not be sent to eu")
  }

  @Test func separateCAsAreExchangedWithoutFilesTokensOrGrants() throws {
    var regions = [try region("us", ca: "A"), try region("eu", ca: "B")]
    for index in regions.indices { regions[index].authentication = .init(secured) }
    try join(&regions, [orders])
    #expect(regions[0].peers["eu"]?.authorities.map(\.fingerprint) == ["B"])
    #expect(regions[0].peers["eu"]?.certificateOnly == true)
    #expect(regions[0].clusters["eu"]?.brokerClientCertificateFilePath == nil)
    #expect(regions[0].namespaces[orders]?.authPolicies?.namespaceAuth["eu"] == nil)
  }

  @Test func aCommonCAIsNotStoredAndItsRolesGetAGrant() throws {
    var regions = [try region("us"), try region("eu")]
    for index in regions.indices { regions[index].authentication = .init(secured) }
    try join(&regions, [orders])
    #expect(regions[0].peers["eu"]?.authorities == [])
    #expect(regions[0].namespaces[orders]?.authPolicies?.namespaceAuth["eu"] == ["produce"])
  }

  @Test func anEarlierReleaseGetsFilePathsAndSendsItsTokenOnlyIfNeeded() throws {
    var regions = [try region("us", ca: nil), try region("eu", ca: nil)]
    regions[0].authentication = .init(secured)
    regions[1].authentication = .init(secured.merging(["authenticationProviders": "token"]) { $1 })
    try join(&regions, [orders])
    #expect(regions[0].clusters["eu"]?.brokerClientCertificateFilePath == "us.crt")
    #expect(regions[0].clusters["eu"]?.authenticationParameters == nil)
    #expect(regions[1].clusters["us"]?.authenticationParameters == "tlsCertFile:eu.crt,tlsKeyFile:eu.key")
    #expect(regions[0].peers.isEmpty)

    regions[1].clusters["us"] = nil
    regions[1].certificates = nil
    let error = #expect(throws: MeshError.self) { try JoinPlan(regions, namespaces: []) }
    #expect(error?.description.contains("region eu has no certificates") == true)
  }

  @Test func existingTenantsAndNamespacesAreExtended() throws {
    var regions = [try region("us"), try region("eu")]
    regions[0].tenants["acme"] = TenantInfo(adminRoles: ["boss"], allowedClusters: ["us", "ap"])
    regions[0].namespaces[orders] = NamespacePolicies(replicationClusters: ["us", "ap"])
    regions[0].namespaces[orders]?.deduplicationEnabled = true
    let plan = try join(&regions, [orders])
    #expect(plan.namespaceChanges.suffix(2).map { "\($0.method) \($0.region)" } == ["PUT eu", "POST us"])
    #expect(regions[0].tenants["acme"] == TenantInfo(adminRoles: ["boss"], allowedClusters: ["us", "ap", "eu"]))
    #expect(regions[1].tenants["acme"] == TenantInfo(allowedClusters: ["us", "eu"]))
    #expect(regions[0].namespaces[orders]?.replicationClusters == ["us", "ap", "eu"])
    #expect(regions[1].namespaces[orders]?.replicationClusters == ["us", "eu"])
    #expect(regions[1].namespaces[orders]?.deduplicationEnabled == true)
  }

  @Test func allowedClustersAreNotExtended() throws {
    var regions = [try region("us"), try region("eu")]
    regions[0].namespaces[orders] = NamespacePolicies(replicationClusters: ["us"])
    regions[0].namespaces[orders]?.allowedClusters = ["us"]
    let error = #expect(throws: MeshError.self) { try JoinPlan(regions, namespaces: [orders]) }
    #expect(error?.description.hasSuffix("set-allowed-clusters acme/orders --clusters us,eu") == true)
  }

  @Test func aCAThatWasAppendedToTheTrustFileIsStoredToo() throws {
    var regions = [try region("us", ca: "A"), try region("eu", ca: "B")]
    regions[0].trust?.trusted.append("B")
    regions[0].trust?.authorities.append(RegionAuthority(pem: "B", fingerprint: "B", subject: "CA", expiresAtMs: 1))
    let plan = try join(&regions)
    #expect(regions[0].peers["eu"]?.authorities.map(\.fingerprint) == ["B"])
    #expect(regions[1].peers["us"]?.authorities.map(\.fingerprint) == ["A"])
    #expect(plan.notes.map { $0.hasPrefix("The trust file of us contains the CA of eu") } == [true])
  }

  @Test func discoveredAddressesAreUpdatedAndAnOperatorsAreKept() throws {
    var regions = [try region("us"), try region("eu")]
    try join(&regions)
    regions[0].clusters["eu"]?.brokerServiceUrlTls = "pulsar+ssl://vpn:1"
    for index in regions.indices { regions[index].own.brokerServiceUrlTls = "pulsar+ssl://moved:2" }
    try join(&regions)
    #expect(regions[0].clusters["eu"]?.brokerServiceUrlTls == "pulsar+ssl://vpn:1")
    #expect(regions[1].clusters["us"]?.brokerServiceUrlTls == "pulsar+ssl://moved:2")

    regions[0].linkURL = "pulsar+ssl://nat:3"
    try join(&regions)
    regions[0].linkURL = nil
    try join(&regions)
    #expect(regions[1].clusters["us"]?.brokerServiceUrlTls == "pulsar+ssl://nat:3")
    #expect(regions[1].clusters["us"]?.proxyServiceUrl == "pulsar+ssl://nat:3")
  }

  @Test func aListenerYieldsAllBrokersAndNoInternalAddress() throws {
    var us = try region("us", advertising: "internal")
    us.listener = "mesh"
    us.brokers = [1, 2].map {
      BrokerAddress(
        serviceURL: "", serviceURLTLS: "pulsar+ssl://wan:666\($0)", webServiceURL: "http://internal:8080",
        webServiceURLTLS: "https://wan:844\($0)")
    }
    let record = try us.addresses()
    #expect(record.brokerServiceUrlTls == "pulsar+ssl://wan:6661,wan:6662" && record.listenerName == "mesh")
    #expect(record.serviceUrl == nil && record.serviceUrlTls == "https://wan:8441")
  }

  @Test func aRegionThatAdvertisesLocalhostIsReachedAtItsAdminHost() throws {
    var regions = [
      try region("us", at: "meridian-us", advertising: "localhost"),
      try region("eu", at: "[::1]", advertising: "localhost"),
    ]
    try join(&regions)
    let us = try #require(regions[1].clusters["us"])
    #expect(us.serviceUrl == "http://meridian-us:8080")
    #expect(us.brokerServiceUrlTls == "pulsar+ssl://meridian-us:6651" && us.proxyServiceUrl == us.brokerServiceUrlTls)
    let eu = try #require(regions[0].clusters["eu"])
    #expect(eu.brokerServiceUrlTls == "pulsar+ssl://localhost:6651" && eu.proxyServiceUrl == nil)
  }

  @Test func aRegionLeavesOthersThatRemainJoined() throws {
    var us = LeavingRegion(name: "us", others: ["ap"], clusters: ["eu", "ap"])
    us.tenants["acme"] = TenantInfo(allowedClusters: ["us", "eu", "ap"])
    us.namespaces[orders] = NamespacePolicies(replicationClusters: ["us", "eu", "ap"])
    us.syncRegions[orders] = ["us", "eu", "ap"]
    var ap = us
    (ap.name, ap.others, ap.clusters) = ("ap", ["us", "eu"], ["us", "eu"])
    let plan = try LeavePlan([us, ap], namespaces: [])
    #expect(
      plan.changes.map { "\($0.region): \($0.summary)" } == [
        "us: changed policy sync of acme/orders to us, eu", "ap: stopped policy sync of acme/orders",
        "us: changed namespace acme/orders to us, eu (was us, eu, ap)",
        "ap: changed namespace acme/orders to ap (was us, eu, ap)", "us: changed tenant acme to us, eu",
        "us: removed cluster ap", "ap: changed tenant acme to ap", "ap: removed cluster us", "ap: removed cluster eu",
      ])
    // Without a lag report the backlog is unknown, not zero.
    #expect(plan.backlogs.map(\.messages) == [nil, nil, nil])
  }

  @Test func aCAThatThisRegionAnnouncedFirstStaysItsOwn() {
    let announced: [RegionAuthority] = ["theirs", "in files", "from another broker"].map {
      RegionAuthority(pem: $0, fingerprint: $0, subject: "", expiresAtMs: 1)
    }
    var peer = PeerRegion()
    peer.noteOffered(["from another broker"])
    peer.accept(announced, nowMs: 0, own: ["in files"])
    peer.accept(announced, nowMs: 1)
    #expect(peer.foreignFingerprints == ["theirs"] && peer.authorities.count == 3)
    peer.noteOffered((0..<100).map { "\($0)" })
    #expect(peer.offered?.count == 2 * PeerRegion.maximumAuthorities)
  }

  @Test func aRetiredCAOverlapsAndIsThenDropped() {
    func authority(_ name: String) -> RegionAuthority {
      RegionAuthority(pem: name, fingerprint: name, subject: "", expiresAtMs: 1)
    }
    var peer = PeerRegion()
    peer.accept([authority("old")], nowMs: 0)
    peer.accept([authority("new")], nowMs: 10)
    peer.accept([authority("old"), authority("new")], nowMs: 20)
    #expect(peer.authorities.map(\.retiredAtMs) == [nil, nil])
    peer.accept([authority("new")], nowMs: 30)
    peer.accept([authority("new")], nowMs: 40)
    peer.dropRetired(untilMs: 29)
    #expect(peer.authorities.count == 2)
    peer.dropRetired(untilMs: 30)
    #expect(peer.authorities == [authority("new")])
    for number in 0..<100 { peer.accept([authority("\(number)")], nowMs: Int64(50 + number)) }
    #expect(peer.authorities.count == 2 * PeerRegion.maximumAuthorities && peer.authorities.last == authority("99"))
  }

  @Test(arguments: ["", "=http://a:1", "us=", "us=a:1", "us=ftp://a:1", "u s=http://a:1", "http://a:1"])
  func invalidRegionsAreRefused(text: String) {
    #expect(throws: InputError.self) { try RegionArgument(reading: text) }
  }
}
