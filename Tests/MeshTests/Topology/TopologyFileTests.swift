import TestSupport
import Catalog
import Mesh
import Testing

@Suite(.oneCore) struct TopologyFileTests {
  @Test func readsEverySection() throws {
    let topology = try TopologyFile.parse(
      """
      regions:
        us: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
        eu:
      links:
        - { between: [us, eu], rtt: 75ms, jitter: 2ms, bandwidth: 1gbit }
      tenants:
        demo: { regions: [us, eu] }
      namespaces:
        demo/orders: { deduplication: true, replicationStartAt: earliest }
      """, file: "mesh.yaml")
    #expect(topology.regions.map(\.name) == ["us", "eu"])
    #expect(topology.regions[1] == .init(name: "eu", pulsarPort: 26650, pulsarTLSPort: 26651, adminPort: 28080))
    #expect(
      topology.link("eu", "us")?.shape
        == WANShape(delay: .microseconds(37_500), jitter: .milliseconds(2), bandwidth: 125_000_000))
    #expect(topology.peers(of: "eu") == ["us"])
    #expect(topology.namespaces[0].regions == ["us", "eu"])
    #expect(topology.namespaces[0].deduplication)
  }

  @Test func readsPolicySyncAndTheLocationOfTheOperator() throws {
    let regions = "regions: { us: , eu: }\nadminFrom: us\n"
    let rest = "links: [{ between: [us, eu] }]\ntenants: { a: }\nnamespaces: { a/b: { syncPolicies: true }, a/c: }"
    let topology = try TopologyFile.parse(regions + rest, file: "mesh.yaml")
    #expect(topology.adminFrom == "us")
    #expect(topology.namespaces.map(\.syncPolicies) == [true, nil])
    #expect { try TopologyFile.parse(regions, file: "mesh.yaml") } throws: { "\($0)".contains("none to eu") }
  }

  @Test func readsTheQuorumAndReplicatedSubscriptions() throws {
    func namespace(_ keys: String) throws -> Topology.Namespace {
      let mesh = "regions: { us: , eu: }\nlinks: [{ between: [us, eu] }]\ntenants: { a: }\n"
      return try TopologyFile.parse(mesh + "namespaces: { a/b: { \(keys) } }", file: "mesh.yaml").namespaces[0]
    }
    #expect(try namespace("replicateSubscriptions: yes").replicateSubscriptions == true)
    let forms: [String: Topology.Quorum] = [
      "2": .required(.init(regions: 2)), "2, sendTo: [eu]": .required(.init(regions: 2)), "off": .off,
      "{ regions: 2, maxLag: 5s }": .required(.init(regions: 2, maxLagMs: 5000)),
    ]
    for (text, quorum) in forms { #expect(try namespace("replicationQuorum: \(text)").replicationQuorum == quorum) }
    for text in ["", "0", "1", "3", "true", "[2]", "{ maxLag: 5s }", "{ regions: 2, maxLag: 2d }", "2, regions: [us]"] {
      #expect(throws: TopologyError.self, "\(text)") { try namespace("replicationQuorum: \(text)") }
    }
  }

  @Test func readsTheBacklogLimitAndTheStartTime() throws {
    func namespace(_ keys: String) throws -> Topology.Namespace {
      let text = "regions: { us: }\ntenants: { a: }\nnamespaces: { a/b: { \(keys) } }"
      return try TopologyFile.parse(text, file: "mesh.yaml").namespaces[0]
    }
    func limit(_ text: String) throws -> Topology.BacklogLimit? {
      try namespace("replicationBacklogLimit: \(text)").replicationBacklogLimit
    }
    #expect(try limit("off") == .off)
    #expect(
      try limit("{ size: 2M, age: 1h, action: Drop }")
        == .limited(.init(maxBytes: 2 << 20, maxAgeSeconds: 3600, action: .drop)))
    for text in [
      "", "0", "10G", "{ size: 1G }", "{ action: hold }", "{ size: 5, action: drop }", "{ age: 1h, action: x }",
    ] {
      #expect(throws: TopologyError.self, "\(text)") { try limit(text) }
    }
    #expect(try namespace("replicationStartAt: 1970-01-01T00:01:00Z").replicationStartTimeMs == 60_000)
    for text in ["soon", "2020-01-01", "2999-01-01T00:00Z"] {
      #expect(throws: TopologyError.self, "\(text)") { try namespace("replicationStartAt: \(text)") }
    }
  }

  @Test func whatIsKeptIsLimitedByTimeOrSizeOrBoth() throws {
    let topology = try TopologyFile.parse(
      """
      regions: { us: }
      tenants: { demo: }
      namespaces:
        demo/a: { retentionTime: 89.5m, retentionSize: 2047.2M }
        demo/b: { retentionTime: 1 day }
        demo/c: { retentionSize: 512MB }
        demo/d:
      """, file: "mesh.yaml")
    #expect(
      topology.namespaces.map(\.retention) == [
        RetentionPolicies(retentionTimeInMinutes: 90, retentionSizeInMB: 2048),
        RetentionPolicies(retentionTimeInMinutes: 1440, retentionSizeInMB: -1),
        RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: 512), nil,
      ])
  }

  @Test(arguments: [
    (
      "regions:\n  us:\ntenants:\n  demo:\nnamespaces:\n  demo/x: { retentionTime: 5s }",
      "mesh.yaml, line 6: `retentionTime` must be a minute or more, such as 1h"
    ),
    (
      "regions:\n  us: { pulsr: 1 }",
      "mesh.yaml, line 2: unknown key `pulsr` in region us (did you mean `pulsar`?); expected one of pulsar, pulsarTls, admin, brokers, bookies, settings, context, linkUrl, listener"
    ),
    (
      "regions:\n  us:\nlink: []",
      "mesh.yaml, line 3: unknown key `link` in the file (did you mean `links`?); expected one of regions, links, tenants, namespaces, authentication, adminFrom, witness, shareCredentials, settings"
    ),
    (
      "regions:\n  us:\n  eu:\nlinks:\n  - { between: [us, ap] }",
      "mesh.yaml, line 5: region `ap` is not declared under `regions`"
    ),
    (
      "regions:\n  us:\n  eu:\nlinks:\n  - { between: [us, eu], rtt: soon }",
      "mesh.yaml, line 5: rtt: invalid duration `soon`; use 500ms, 5s, 10m, 1h30m or 2d"
    ),
    ("regions:\n  us: { pulsar: 70000 }", "mesh.yaml, line 2: a port must be a number from 1 to 65535"),
    ("regions:\n  us: { pulsar: 1, admin: 1 }", "mesh.yaml, line 2: port 1 is used twice, by us and us"),
    (
      "regions:\n  us:\nnamespaces:\n  demo/x: {}",
      "mesh.yaml, line 4: namespace `demo/x` belongs to tenant `demo`, which `tenants` does not declare"
    ),
    (
      "regions:\n  us:\n  eu:\nlinks:\n  - { between: [us, eu], bandwidth: 40m }",
      "mesh.yaml, line 5: bandwidth: `40m` is ambiguous: it could mean bits or bytes; use 40mbit or 40MB"
    ),
    (
      "regions:\n  us:\ntenants:\n  demo:\nnamespaces:\n  demo/x: { regions: [] }",
      "mesh.yaml, line 6: namespace `demo/x` has no regions; list at least one, or omit `regions` to use all"
    ),
    (
      "regions:\n  us:\ntenants:\n  ma\u{F1}ana: {}",
      "mesh.yaml, line 4: tenant `ma\u{F1}ana` may contain only ASCII letters, digits and -=:._"
    ),
    (
      "regions:\n  us:\ntenants:\n  demo:\nnamespaces:\n  demo/my bills: {}",
      "mesh.yaml, line 6: namespace `demo/my bills` may contain only ASCII letters, digits and -=:._"
    ),
    (
      "regions:\n  us:\n  eu:\ntenants:\n  demo: { regions: [us] }\nnamespaces:\n  demo/x: { regions: [us, eu] }",
      "mesh.yaml, line 7: namespace `demo/x` lists region eu, but its tenant demo does not; add the region to the tenant"
    ),
    ("tenants: {}", "mesh.yaml, line 1: there is no `regions` section"),
    ("", "mesh.yaml: the file is empty; it needs a `regions` section"),
  ])
  func tellsWhatIsWrongAndWhere(text: String, message: String) {
    #expect { try TopologyFile.parse(text, file: "mesh.yaml") } throws: { "\($0)" == message }
  }

  @Test func valuesMayBeWrittenAsPeopleAndTemplatesDo() throws {
    let topology = try TopologyFile.parse(
      """
      regions: { us: { pulsar: "17650", admin: null }, eu: ~ }
      links: [{ between: "us, eu", rtt: 80, jitter: ~, bandwidth: 20Mbps }]
      tenants: { demo: null }
      namespaces: { demo/bills: { deduplication: "Yes", replicationStartAt: Latest } }
      """, file: "mesh.yaml")
    #expect(topology.regions[0] == .init(name: "us", pulsarPort: 17650, pulsarTLSPort: 16651, adminPort: 18080))
    #expect(topology.links == [.init(ends: ["us", "eu"], roundTrip: .milliseconds(80), bandwidth: 2_500_000)])
    #expect(topology.namespaces[0].deduplication && topology.namespaces[0].replicationStartAt == "latest")
    #expect(topology.warnings.isEmpty)
  }

  @Test func aNamespaceIsWhereItsTenantIs() throws {
    let topology = try TopologyFile.parse(
      "regions: { us: , eu: }\ntenants: { demo: { regions: [eu] } }\nnamespaces: { demo/bills: }", file: "mesh.yaml")
    #expect(topology.namespaces[0].regions == ["eu"])
  }

  @Test func regionsOfANamespaceWithoutALinkAreTold() throws {
    let topology = try TopologyFile.parse(
      """
      regions: { us: , eu: , ap: }
      links: [{ between: [us, eu] }, { between: [ap, us] }]
      tenants: { demo: }
      namespaces: { demo/bills: }
      """, file: "mesh.yaml")
    #expect(
      topology.warnings == [
        "namespace demo/bills is not replicated between eu and ap, because no link connects them"
      ])
  }

  @Test func brokenYAMLIsOneSentence() {
    #expect { try TopologyFile.parse("regions: [", file: "mesh.yaml") } throws: {
      let sentence = "\($0)"
      return sentence.hasPrefix("mesh.yaml: not valid YAML") && !sentence.contains("\n")
    }
  }
}
