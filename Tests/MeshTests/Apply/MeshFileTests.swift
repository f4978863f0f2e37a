import Inputs
import JSONCoding
import Mesh
import MeshOperations
import TestSupport
import Testing

@Suite(.oneCore) struct MeshFileTests {
  private static let head =
    "regions:\n  no:\n  on:\nlinks:\n  - between: [no, on]\ntenants:\n  acme:\nnamespaces:\n  acme/orders:\n"

  private func spec(_ text: String) throws -> MeshSpec { try TopologyFile.parse(applying: text, file: "f").spec() }

  @Test(arguments: [
    ("messageTTL: 1h30m", "messageTTL", JSONValue.integer(5400)),
    ("messageTTL: \"0600\"", "messageTTL", .integer(600)),
    ("subscriptionExpirationTime: 2d", "subscriptionExpirationTime", .integer(2880)),
    ("compactionThreshold: 1.5 GiB", "compactionThreshold", .integer(3 << 29)),
    ("offloadDeletionLagMs: 1h", "offloadDeletionLagMs", .integer(3_600_000)),
    ("maxProducersPerTopic: 10_000", "maxProducersPerTopic", .integer(10_000)),
    ("linkCompression: Off", "linkCompression", .bool(false)),
    ("encryptionRequired: 'yes'", "encryptionRequired", .bool(true)),
    ("encryptionRequired: no", "encryptionRequired", .null),
    ("residencyDeny: no, ap", "residencyDeny", .array([.string("ap"), .string("no")])),
    ("schemaCompatibilityStrategy: full-transitive", "schemaCompatibilityStrategy", .string("FULL_TRANSITIVE")),
    ("replicationBandwidth: 8mbit", "replicationBandwidth", .object(["bytesPerSecond": .integer(1_000_000)])),
    ("compactionThreshold: 10Gi", "compactionThreshold", .integer(10 << 30)),
    ("singleNamespaceTransactions: on", "singleNamespaceTransactions", .bool(true)),
    ("properties: { '<<': x }", "property/<<", .string("x")),
    ("properties: { cost: 010 }", "property/cost", .string("010")),
  ])
  func readsValuesAsPeopleWriteThem(line: String, key: String, value: JSONValue) throws {
    #expect(try spec(Self.head + "    policies:\n      \(line)\n").namespaces[0].copies[0].settings[key] == value)
  }

  @Test func readsEveryEncodingAndLineEnd() throws {
    let text = "\u{FEFF}---\n" + Self.head + "    grants:\n      Zoë: Produce, consume\n"
    let windows = text.replacing("\n", with: "\r\n")
    let forms: [[UInt8]] = [
      Array(text.utf8), Array(windows.utf8), windows.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] },
      text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] },
    ]
    for bytes in forms {
      let copy = try spec(TextFile.decode(bytes)).namespaces[0].copies[0]
      #expect(copy.region == "no" && copy.destinations == ["on"])
      #expect(copy.settings["grant/Zoë"] == .array([.string("consume"), .string("produce")]))
    }
  }

  @Test(arguments: [
    ("retentionTime: 6M", 6, "`retentionTime: 6M` means 6 minutes, not months"),
    ("retentionTime: 10080", 168, "`retentionTime: 10080` has no unit, so it means 10080 seconds (168 minutes)"),
    ("retentionSize: 2097152", -1, "`retentionSize: 2097152` has no unit, so it means 2097152 bytes (2 MiB)"),
    ("retentionTime: 6m, policies: { messageTTL: 3M }", 6, "`messageTTL: 3M` means 3 minutes, not months"),
    ("retentionTime: -1, retentionSize: 6M", -1, ""), ("retentionTime: 6 Min, retentionSize: -1", 6, ""),
  ])
  func aDoubtfulUnitKeepsItsMeaning(keys: String, minutes: Int, warning: String) throws {
    let topology = try TopologyFile.parse(applying: Self.head + "    { \(keys) }", file: "f")
    #expect(topology.namespaces[0].retention?.retentionTimeInMinutes == minutes)
    #expect(topology.warnings.map { $0.prefix { $0 != ";" } }.joined() == warning)
  }

  @Test func readsTheSurrogatePairsOfJSON() throws {
    let text = #"""
      {"regions": {"us": {}}, "tenants": {"a": {"adminRoles": ["\ud83d\uDE00", "\\ud83d\\ude00"]}}}
      """#
    #expect(try spec(text).tenants["a"]?["us"]?.adminRoles == [#"\ud83d\ude00"#, "\u{1F600}"])
  }

  @Test func ownKeysWinOverMergedOnes() throws {
    let text =
      "x-base: &base { messageTTL: 1h, maxTopicsPerNamespace: 7 }\n" + Self.head
      + "    policies: { messageTTL: 5, <<: *base }"
    #expect(
      try spec(text).namespaces[0].copies[0].settings == [
        "messageTTL": .integer(5), "maxTopicsPerNamespace": .integer(7),
      ])
  }

  @Test(arguments: [
    (
      "    sync-policies: true",
      "line 10: unknown key `sync-policies` in namespace acme/orders (did you mean `syncPolicies`?)"
    ),
    (
      "    Grants:\n      a: produce", "line 10: unknown key `Grants` in namespace acme/orders (did you mean `grants`?)"
    ),
    (
      "    messageTtl: 1h",
      "line 10: unknown key `messageTtl` in namespace acme/orders; write `messageTTL` under `policies`"
    ),
    (
      "    policies:\n      message_ttl: 1h",
      "line 11: unknown key `message_ttl` in `policies` (did you mean `messageTTL`?)"
    ),
    ("    policies: { migration: true }", "unknown key `migration`"),
    ("    policies:\n      messageTTL:", "line 11: `messageTTL` in `policies` has no value"),
    ("    policies: { messageTTL: soon }", "line 10: messageTTL: invalid duration `soon`; use"),
    ("    policies: { maxProducersPerTopic: 1.5 }", "`1.5` is not a whole number"),
    ("    policies: { replicationWeight: 0 }", "expected 1 to 100"),
    ("    policies: { lagTarget: 50ms }", "lag target of 50 ms"),
    ("    policies: { publishRate: { publishThrottlingRateInMsgs: 5 } }", "did you mean `publishThrottlingRateInMsg`?"),
    ("    policies: { offloadPolicies: { s3ManagedLedgerOffloadCredentialSecret: x } }", "is a credential"),
    ("    deduplication: on\n    policies: { deduplication: off }", "line 11: `deduplication` is also set"),
    ("    grants: { shop: [prodcue] }", "did you mean `produce`?"),
    ("    grants: { on: [produce] }", "belongs to that region's link"),
    ("    topicGrants:", "`topicGrants` in namespace acme/orders has no value"),
    ("    topicGrants: { x/y/t: {} }", "invalid topic `x/y/t`"),
    ("    topicPolicies: { t: {}, acme/orders/t: {} }", "has persistent://acme/orders/t twice"),
    ("    topicPolicies: { t-partition-0: {} }", "a partition has no policies"),
    ("    subscriptionGrants: { s: [] }", "needs a name and roles"),
    ("    policies: { enforcedResidencyDeny: '' }", "expected a list such as [ap], or []"),
    ("    active: on", "line 10: `active` in namespace acme/orders: the active region is not in the file"),
    ("    autoFailover: { active: on }", "the active region is not in the file"),
    ("    overrides: { eu: {} }", "expected one of no, on"),
    ("    relay: no\n    relay: yes", "11:5: error: composer: found duplicate key 'relay'"),
    ("---\nregions: {}", "remove that `---`"),
    ("\trelay: no", "a tab"),
  ])
  func aWrongFileGetsItsLineKeyAndRemedy(lines: String, expected: String) {
    let error = #expect(throws: TopologyError.self) { try spec(Self.head + lines) }
    #expect(error?.description.contains(expected) == true, "\(error?.description ?? "")")
  }

  @Test(arguments: [
    ("# nothing\n", "the file is empty"),
    (
      "regions: { us: {}, eu: {} }\ntenants: { a: {} }\nnamespaces: { a/b: {} }",
      "add `- { between: [us, eu] }` to `links`"
    ),
  ])
  func anIncompleteFileIsRefused(text: String, expected: String) {
    let error = #expect(throws: TopologyError.self) { try spec(text) }
    #expect(error?.description.contains(expected) == true)
  }

  @Test func aNameInTheFileCanBeAContextOfAnotherCluster() throws {
    let spec = try TopologyFile.parse(applying: Self.head, file: "f").spec { "cluster-\($0)" }
    #expect(spec.namespaces[0].copies.map(\.destinations) == [["cluster-on"], ["cluster-no"]])
    #expect(spec.tenants["acme"]?["cluster-no"]?.allowedClusters == ["cluster-no", "cluster-on"])
  }
}
