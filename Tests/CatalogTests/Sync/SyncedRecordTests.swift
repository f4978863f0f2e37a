import Bytes
import EventLoops
import TestSupport
import Testing

@testable import Catalog

/// One region's copy of a namespace, with a clock of its own.
private struct Replica {
  let name: String
  var record: SyncedRecord<NamespacePolicies>

  init(_ name: String, _ setUp: (inout NamespacePolicies) -> Void = { _ in }) {
    var policies = NamespacePolicies(replicationClusters: ["us", "eu", "ap"])
    setUp(&policies)
    (self.name, record) = (name, SyncedRecord(policies, state: nil, in: name))
  }

  var grants: NameMap<[String]> { record.policies.authPolicies?.namespaceAuth ?? [:] }

  mutating func change(at ms: Int64, touched: PolicySyncKey? = nil, _ body: (inout NamespacePolicies) -> Void) {
    var policies = record.policies
    body(&policies)
    record.change(to: policies, PolicyEdit(touched), nowMs: ms)
  }

  @discardableResult
  mutating func hear(_ other: Replica) -> SyncedRecord<NamespacePolicies>.Outcome { record.merge(other.record.entries) }
}

extension NamespacePolicies {
  fileprivate mutating func edit(_ body: (inout AuthPolicies) -> Void) {
    var auth = self.authPolicies ?? AuthPolicies()
    body(&auth)
    self.authPolicies = auth
  }
}

@Suite("Policy sync of one record", .oneCore)
struct SyncedRecordTests {
  @Test("The later change wins for each key, and other keys are not disturbed")
  func laterWins() {
    var (us, eu) = (Replica("us"), Replica("eu"))
    us.change(at: 10) { ($0.messageTTLInSeconds, $0.deduplicationEnabled) = (60, true) }
    eu.change(at: 20) { $0.messageTTLInSeconds = 90 }
    us.hear(eu)
    eu.hear(us)
    for replica in [us, eu] {
      #expect(replica.record.policies.messageTTLInSeconds == 90)
      #expect(replica.record.policies.deduplicationEnabled == true)
    }
    #expect(us.hear(eu).applied.isEmpty)
  }

  @Test("A change wins over the one that it replaces, even if the clock is behind")
  func clockBehind() {
    var (us, eu) = (Replica("us"), Replica("eu"))
    us.change(at: 3_600_000) { $0.messageTTLInSeconds = 60 }
    eu.hear(us)
    eu.change(at: 5) { $0.messageTTLInSeconds = 90 }
    us.hear(eu)
    #expect(us.record.policies.messageTTLInSeconds == 90)
  }

  @Test("A revoked grant does not return from a region that missed the revocation")
  func revocation() {
    let grant = { (policies: inout NamespacePolicies) in policies.edit { $0.namespaceAuth["shop"] = ["consume"] } }
    var (us, eu, ap) = (Replica("us", grant), Replica("eu", grant), Replica("ap", grant))
    us.change(at: 10) { $0.authPolicies?.namespaceAuth["shop"] = nil }
    eu.change(at: 20) { $0.edit { $0.namespaceAuth["billing"] = ["produce"] } }
    us.hear(eu)
    us.hear(ap)
    ap.hear(us)
    eu.hear(ap)
    for replica in [us, eu, ap] { #expect(replica.grants == ["billing": ["produce"]]) }
  }

  @Test("Narrowing a grant restores no action that another region has revoked", arguments: [false, true], 0..<3)
  func narrowing(onTopic: Bool, variant: Int) throws {
    let key: PolicySyncKey = onTopic ? .topicGrant(topic: "persistent://a/b/t", role: "shop") : .grant(role: "shop")
    func set(_ json: String?, in replica: inout Replica, at ms: Int64) throws {
      var policies = replica.record.policies
      try policies.setShared(key, to: json, in: replica.name)
      replica.record.change(to: policies, nowMs: ms)
    }
    var (us, eu, ap) = (Replica("us"), Replica("eu"), Replica("ap"))
    try set(#"["consume","produce"]"#, in: &us, at: 100)
    eu.hear(us)
    ap.hear(us)
    // us revokes the grant, narrows it, or widens it.
    let changes: [String?] = [nil, #"["produce"]"#, #"["consume","functions","produce"]"#]
    let expected: String? = variant == 2 ? #"["consume","functions"]"# : nil
    try set(changes[variant], in: &us, at: 200)
    try set(#"["consume"]"#, in: &eu, at: 300)
    us.hear(eu)
    #expect(us.record.sharedValues[key.description] == expected)
    ap.hear(eu)
    ap.hear(us)
    #expect(ap.record.sharedValues[key.description] == expected)
    eu.hear(us)
    us.hear(eu)
    ap.hear(us)
    for replica in [us, eu, ap] {
      #expect(replica.record.sharedValues[key.description] == expected && replica.record.entries == us.record.entries)
    }
    try set(#"["consume","produce"]"#, in: &us, at: 401)
    eu.hear(us)
    #expect(eu.record.sharedValues[key.description] == #"["consume","produce"]"#)
  }

  @Test("A removed action stays removed after partial deliveries and the loss of a region", arguments: 0..<40)
  func removalsTravel(seed: UInt64) {
    var random = Seeded(seed)
    let all: [String] = ["consume", "functions", "produce"]
    var replicas: [Replica] = ["us", "eu", "ap"].map { name in
      Replica(name) { $0.edit { for role in ["a", "b"] { $0.namespaceAuth[role] = all } } }
    }
    // By region and role, what it has heard of: the last change that was no narrowing, and each action's last removal.
    typealias Heard = (atMs: Int64, actions: [String], removed: [String: Int64])
    let start: Heard = (0, all, [:])
    var heard: [[String: Heard]] = Array(repeating: ["a": start, "b": start], count: 3)
    func deliver(_ role: String, from: Int, to: Int) {
      let entries: [PolicyEntry] = replicas[from].record.entries.filter { $0.key == "grant/\(role)" }
      _ = replicas[to].record.merge(entries)
      let (own, theirs): (Heard, Heard) = (heard[to][role] ?? start, heard[from][role] ?? start)
      var next: Heard = theirs.atMs > own.atMs ? theirs : own
      next.removed = own.removed.merging(theirs.removed) { max($0, $1) }
      heard[to][role] = next
      let expected: [String] = next.actions.filter { (next.removed[$0] ?? 0) <= next.atMs }
      let granted: [String] = replicas[to].grants[role] ?? []
      #expect(granted == expected)
    }
    for step in 1...60 {
      // The third region is destroyed halfway.
      let (alive, nowMs): (Int, Int64) = (step <= 30 ? 3 : 2, Int64(step) * 10)
      let (index, role): (Int, String) = (random.below(alive), random.below(2) == 0 ? "a" : "b")
      guard random.below(2) == 0 else {
        deliver(role, from: random.below(alive), to: index)
        continue
      }
      let had: [String] = replicas[index].grants[role] ?? []
      let has: [String] = all.filter { _ in random.below(3) > 0 }
      guard has != had else { continue }
      replicas[index].change(at: nowMs) { $0.edit { $0.namespaceAuth[role] = has.isEmpty ? nil : has } }
      var next: Heard = heard[index][role] ?? start
      if !has.isEmpty, Set(has).isSubset(of: had) {
        for action in had where !has.contains(action) { next.removed[action] = nowMs }
      } else {
        next = (nowMs, has, [:])
      }
      heard[index][role] = next
    }
    for role in ["a", "b"] {
      deliver(role, from: 0, to: 1)
      deliver(role, from: 1, to: 0)
    }
    #expect(replicas[0].record.entries == replicas[1].record.entries)
  }

  @Test("A release that ignores the times of removals takes a narrowed grant, and passes it on")
  func narrowingWithoutTimes() throws {
    let all: [String] = ["consume", "functions", "produce"]
    for actions in [["consume"], ["produce"], ["consume", "produce"], ["consume", "consume"]] {
      var (us, eu) = (Replica("us"), Replica("eu"))
      us.change(at: 10) { $0.edit { $0.namespaceAuth["shop"] = all } }
      eu.hear(us)
      let granted: PolicyEntry = try #require(us.record.entries.first)
      us.change(at: 20) { $0.edit { $0.namespaceAuth["shop"] = actions } }
      var narrowed: PolicyEntry = try #require(us.record.entries.first)
      narrowed.removedActions = [:]
      #expect(narrowed.supersedes(granted))
      _ = eu.record.merge([narrowed])
      #expect(eu.grants["shop"] == actions)
    }
  }

  @Test("A revocation wins over a grant that has not arrived yet")
  func earlyRevocation() {
    var (us, eu) = (Replica("us"), Replica("eu"))
    us.change(at: 10) { $0.edit { $0.namespaceAuth["shop"] = ["consume"] } }
    eu.change(at: 20, touched: .grant(role: "shop")) { _ in }
    eu.hear(us)
    us.hear(eu)
    #expect(us.grants.isEmpty && eu.grants.isEmpty)
  }

  @Test("Two regions that each revoke a role of one subscription revoke both")
  func subscriptionRoles() {
    let start = { (policies: inout NamespacePolicies) in
      policies.edit { $0.subscriptionAuthRoles["a/b"] = ["x", "y", "z"] }
    }
    var (us, eu) = (Replica("us", start), Replica("eu", start))
    us.change(at: 10) { $0.authPolicies?.subscriptionAuthRoles["a/b"] = ["y", "z"] }
    eu.change(at: 20) { $0.authPolicies?.subscriptionAuthRoles["a/b"] = ["x", "z"] }
    us.hear(eu)
    #expect(us.record.policies.authPolicies?.subscriptionAuthRoles == ["a/b": ["z"]])
  }

  @Test("Regional policies and the grants of links are neither sent nor accepted")
  func regional() {
    var us = Replica("us") {
      $0.persistence = PersistencePolicies(ensemble: 3, writeQuorum: 3, ackQuorum: 2, maxMarkDeleteRate: 1)
      ($0.bundles, $0.offloadThreshold, $0.allowedClusters) = (BundlesData(count: 8), 5, ["us"])
      $0.edit { $0.namespaceAuth["eu"] = ["produce"] }
    }
    #expect(us.record.entries.isEmpty)
    let (before, stamp) = (us.record, PolicyStamp(timeMs: 9, region: "eu"))
    let keys = ["replication_clusters", "meridian_sync", "persistence", "grant/eu", "auth_policies", "future/key"]
    #expect(us.record.merge(keys.map { PolicyEntry(key: $0, value: nil, stamp: stamp) }).applied.isEmpty)
    #expect(us.record == before)
  }

  @Test("The grant to a link stays local when its region leaves the namespace")
  func formerLink() {
    var eu = Replica("eu") { $0.edit { $0.namespaceAuth["ap"] = ["produce"] } }
    eu.change(at: 10) { $0.replicationClusters = ["us", "eu"] }
    #expect(eu.record.entries.isEmpty && eu.grants == ["ap": ["produce"]])
    eu.change(at: 20) { $0.replicationClusters = ["us", "eu", "ap"] }
    #expect(eu.record.state.overrides.isEmpty)
  }

  @Test("A rate is stored under each region's own name")
  func rates() {
    let rate = PublishRate(publishThrottlingRateInMsg: 7, publishThrottlingRateInByte: 0)
    let us = Replica("us") { $0.publishRate = ["us": rate] }
    var eu = Replica("eu")
    eu.hear(us)
    #expect(eu.record.policies.publishRate == ["eu": rate])
    #expect(us.record.policies.sharedCopy(from: "us", to: "eu").publishRate == ["eu": rate])
  }

  @Test("An override stays local, passes the shared value on, and ends with the latest shared value")
  func override() throws {
    var (us, eu, ap) = (Replica("us"), Replica("eu"), Replica("ap"))
    try eu.record.override("messageTTL")
    eu.change(at: 30, touched: .policy("messageTTL")) { $0.messageTTLInSeconds = 5 }
    us.change(at: 20) { $0.messageTTLInSeconds = 60 }
    eu.hear(us)
    ap.hear(eu)
    #expect(eu.record.policies.messageTTLInSeconds == 5 && ap.record.policies.messageTTLInSeconds == 60)
    try eu.record.endOverride("messageTTL")
    #expect(eu.record.policies.messageTTLInSeconds == 60)
    #expect(throws: PolicyError.self) { try eu.record.override("persistence") }
  }

  @Test("An invalid entry is rejected and the others are applied")
  func invalid() {
    var us = Replica("us")
    let stamp = PolicyStamp(timeMs: 9, region: "eu")
    let outcome = us.record.merge([
      PolicyEntry(key: "messageTTL", value: "-5", stamp: stamp),
      PolicyEntry(key: "retention", value: "[", stamp: stamp),
      PolicyEntry(key: "deduplication", value: "true", stamp: stamp),
      PolicyEntry(key: "property/a", value: "\"b\"", stamp: PolicyStamp(timeMs: .max, region: "eu")),
    ])
    #expect(outcome.applied.map(\.key) == ["deduplication"])
    #expect(outcome.rejected.map(\.key) == ["messageTTL", "property/a", "retention"])
    #expect(us.record.sharedValues == ["deduplication": "true"])
  }

  @Test("Keys survive any characters in names", arguments: 0..<20)
  func keys(seed: UInt64) throws {
    var random = Seeded(seed)
    let pieces = ["/", "%", "%2F", "%25", "a", "é", "e\u{301}", "\u{301}", " ", ""]
    for _ in 0..<50 {
      let (one, other) = (random.text(of: pieces), random.text(of: pieces))
      guard
        case .topicGrant(let topic, let role) = PolicySyncKey("\(PolicySyncKey.topicGrant(topic: one, role: other))")
      else { throw PolicyError(.badRequest, "not a topic grant") }
      #expect(Name(topic) == Name(one) && Name(role) == Name(other))
    }
  }

  @Test("Three regions converge after random changes and merges", arguments: 0..<30)
  func convergence(seed: UInt64) {
    var random = Seeded(seed)
    var replicas = ["us", "eu", "ap"].map { name in Replica(name) { $0.properties["origin"] = name } }
    for _ in 0..<40 {
      let (index, name, value) = (random.below(3), "k\(random.below(3))", random.below(4))
      let other = replicas[random.below(3)]
      let time = Int64(random.below(20))
      switch random.below(4) {
      case 0: replicas[index].change(at: time) { $0.properties[name] = value == 0 ? nil : "\(value)" }
      case 1:
        let grants: [[String]?] = [nil, ["produce"], ["consume"], ["consume", "produce"]]
        replicas[index].change(at: time) { $0.edit { $0.namespaceAuth[name] = grants[value] } }
      case 2: replicas[index].change(at: time) { $0.messageTTLInSeconds = value == 0 ? nil : value }
      default: replicas[index].hear(other)
      }
    }
    for (to, from) in [(1, 0), (2, 1), (0, 2), (1, 0)] {
      let other = replicas[from]
      replicas[to].hear(other)
    }
    #expect(replicas.allSatisfy { $0.record.entries == replicas[0].record.entries })
  }

  @Test("Sync clocks agree after one exchange, and never go back")
  func clock() {
    let start = NIODeadline.uptimeNanoseconds(5_000_000_000)
    var slow = PolicySyncClock(readingMs: 1000, now: start)
    let fast = PolicySyncClock(readingMs: 3_601_000, now: start)
    slow.observe(fast.readingMs(now: start), now: start + .milliseconds(40))
    #expect(slow.readingMs(now: start + .seconds(2)) == fast.readingMs(now: start + .seconds(2)) - 40)
    for invalid in [5, -1, Int64.max, .min] { slow.observe(invalid, now: start) }
    #expect(slow.readingMs(now: start + .seconds(2)) == 3_602_960)
  }
}

private struct Seeded {
  private var state: UInt64

  init(_ seed: UInt64) { state = seed }

  mutating func below(_ limit: Int) -> Int {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return Int(state >> 33) % limit
  }

  mutating func text(of pieces: [String]) -> String { (0..<below(5)).map { _ in pieces[below(pieces.count)] }.joined() }
}
