import Catalog
import Members
import Statistics
import TestSupport
import Testing
import Transport

@testable import MeshHealth

@Suite(.oneCore) struct DoctorTests {
  @Test func aMemberFailsWithinAMinute() {
    var member = Member(.etcd, "etcd-2")
    member.mark(.missing, "no answer")
    member.sinceMs = 0
    #expect(rows { $0.members = .success(MemberList(asOfMs: 10_000, members: [member])) } == ["notice us: members"])
    #expect(rows { $0.members = .success(MemberList(asOfMs: 45_000, members: [member])) } == ["fail us: members"])
  }

  @Test func anOldBookieFailsAndAnOldEtcdIsANotice() {
    let list = MemberList(
      asOfMs: 0, members: [Member(.etcd, "e", version: "3.4.23"), Member(.bookie, "b", version: "0")])
    #expect(rows { $0.members = .success(list) } == ["notice us: etcd", "fail mesh: versions"])
    #expect(
      ["3.4.30", "3.4.31", "3.5.12", "3.5.16", "3.6.0-rc.1", "x"].filter(MemberChecks.hasStallFault) == [
        "3.4.30", "3.5.12",
      ])
  }

  /// The rows that are not `ok`.
  private func rows(
    _ us: RegionStatus = Fixture.status("us"), change: (inout InspectionFacts.Region) -> Void = { _ in }
  ) -> [String] {
    var region = InspectionFacts.Region(
      brokers: [.init(name: "b", reach: .reachable("here"), version: "1", skewMs: 0, health: "ok")],
      settings: .success([:]), owners: .success(["bundle": "b"]),
      recovery: .success(.init(underReplicatedLedgers: 0, isEnabled: true, auditor: "b")), objectStores: .success([]))
    change(&region)
    let facts = HealthFacts(Fixture.view(us), nowMs: 0, inspection: InspectionFacts(regions: ["us": .success(region)]))
    return DoctorRow.all(in: facts).filter { $0.status != .ok }.map { "\($0.status) \($0.of): \($0.check)" }
  }

  @Test func orphanedLedgersFail() {
    for (count, expected) in [(0, []), (1, ["fail us: orphaned ledgers"])] {
      let recovery = Doctor.Recovery(underReplicatedLedgers: 0, isEnabled: true, auditor: "b", orphanedLedgers: count)
      #expect(rows { $0.recovery = .success(recovery) } == expected)
    }
  }

  @Test func aPendingCheckOfPlacementFails() {
    for (isPending, expected) in [(nil, []), (false, []), (true, ["fail us: copies"])] as [(Bool?, [String])] {
      let recovery = Doctor.Recovery(
        underReplicatedLedgers: 0, isEnabled: true, auditor: "b", isPlacementCheckPending: isPending)
      #expect(rows { $0.recovery = .success(recovery) } == expected)
    }
  }

  @Test func aCheckThatCouldNotRunIsListed() {
    let failure = InspectionFacts.Failure(description: "timed out")
    #expect(rows() == [])
    #expect(rows { $0.settings = .failure(failure) } == ["fail us: settings"])
    #expect(rows { $0.owners = .failure(failure) } == ["fail us: owners"])
    #expect(rows { $0.recovery = .failure(failure) } == ["fail us: copies"])
    #expect(rows { $0.objectStores = .failure(failure) } == ["fail us: object store"])
    #expect(rows { $0.objectStores = .failure(.init(description: "", httpStatus: 404)) } == ["notice us: not checked"])
    var us = Fixture.status("us", to: ["pulsar"])
    us.isComplete = false
    #expect(rows(us) == ["notice us: not checked", "notice pulsar: not checked"])
  }

  @Test func fewEpochsAndStalledConsumersAreListed() {
    for (left, expected) in [(201, []), (200, ["fail a/worn: failover epochs"])] {
      var (us, state) = (Fixture.status("us"), NamespaceState(namespace: "a/worn"))
      state.epochsLeft = left
      us.namespaces.append(state)
      #expect(rows(us) == expected)
    }
    for (seconds, status) in [(Int64(29), "notice"), (30, "fail")] {
      var us = Fixture.status("us")
      us.stalledConsumers = [.init(topic: "a/b/t", subscription: "s", consumer: "c", address: "host", seconds: seconds)]
      #expect(rows(us) == ["\(status) us: stalled consumer"])
      var dropped = us
      dropped.stalledConsumers?[0].droppedChunksAtMs = 1_800_000_000_000
      #expect(rows(dropped) == ["fail us: stalled consumer"])
      us.stalledConsumers?[0].readFailure = "Ledger 7 has no entry 0."
      #expect(rows(us) == ["fail us: stalled consumer"])
    }
  }

  @Test func stalledTopicsFail() throws {
    var us = Fixture.status("us")
    us.abandonedTransactions = [.init(id: "0:7", region: "us", namespace: "a/b", topic: "a/b/t", messages: 1)]
    us.refusedReplicators = [.init(from: "java", to: "us", namespace: "a/b", topic: "a/b/t", reason: "r", remedy: "x")]
    #expect(
      rows(try RegionStatus(decoding: us.encoded())) == ["fail us: transaction", "fail us: replication from Pulsar"])
    us.abandonedTransactions = [.init(id: "0:7 --yes", region: "us", namespace: "a/b", topic: "a/b/t", messages: 1)]
    #expect(throws: (any Error).self) { try RegionStatus(decoding: us.encoded()) }
  }

  @Test(arguments: [
    ("t", false, "create persistent://a/b/t"),
    ("t-partition-2", false, "create-partitioned-topic persistent://a/b/t --partitions 3"),
    ("t-partition-2", true, "update-partitioned-topic persistent://a/b/t --partitions 3"),
  ])
  func aMissingTopicFailsWithItsCommand(name: String, hasPartitions: Bool, command: String) throws {
    var us = Fixture.status("us")
    us.missingTopics = [MissingTopic(try TopicName("persistent://a/b/\(name)"), in: "us", hasPartitions: hasPartitions)]
    #expect(rows(try RegionStatus(decoding: us.encoded())) == ["fail us: missing topic"])
    let lag = Fixture.view(us).lag(asOfMs: 0)
    #expect(lag.verdict() == .warning)
    #expect(StalledTopicChecks(lag: lag).findings.first?.remedy.contains("topics \(command) --context us`") == true)
  }

  @Test func aRestoredRegionIsBlamedForATopicThatHasReturned() throws {
    let topic = try TopicName("persistent://a/b/t")
    var (record, shortfall) = (CopyRecord(), Shortfall(.deleted, in: topic))
    shortfall.restoredRegion = "eu"
    record.conclude(Shortfalls([shortfall]), isWhole: true, by: "eu")
    let health = try #require(CopyHealth(record, of: topic.namespace, in: "us", isActive: true))
    let finding = try #require(health.findings.first)
    #expect(!health.isInDoubt && finding.code != .doubt && finding.text.hasPrefix("eu was restored"))
    #expect(finding.remedy.contains("topics delete persistent://a/b/t --force --context eu`"))
    #expect(finding.remedy.contains("refill a/b --region us`"))
  }

  @Test func aRestoreThatWasNotRecognizedStillWarnsOfSkippedMessages() throws {
    let topic = try TopicName("persistent://a/b/t")
    var record = CopyRecord()
    record.conclude(Shortfalls([Shortfall(.rolledBack, in: topic)]), isWhole: true, by: "eu")
    let health = try #require(CopyHealth(record, of: topic.namespace, in: "us", isActive: true))
    let remedy = try #require(health.findings.first).remedy
    #expect(!record.isRestored && remedy.contains("reset-cursor") && remedy.contains("Readers may have skipped"))
  }

  @Test func onlyAStoreInUseFails() {
    let checks: [ObjectStoreCheck] = [
      .init(store: "a", usedBy: "a/b", isConfigured: true),
      .init(store: "b", usedBy: "a/b", isConfigured: true, problem: "denied"),
      .init(store: "c", usedBy: "a/b", isConfigured: false, problem: "gone"),
    ]
    #expect(rows { $0.objectStores = .success(checks) } == ["fail us: object store", "notice us: object store"])
  }

  @Test func aCertificateThatIsNotYetValidFails() {
    var end = CertificateEnd(file: "us.crt", expiresAtMs: 1825 * 86_400_000)
    end.startsAtMs = 1000 * 86_400_000
    var us = Fixture.status("us")
    us.report.certificates = [end]
    #expect(rows(us) == ["fail us: certificate"] && Fixture.view(us).lag(asOfMs: 0).verdict() == .critical)
  }

  @Test func doctorMentionsEveryCertificateThatLagWarnsOf() {
    let cases: [(Int64, MeshLag.Verdict, [String])] = [
      (30, .ok, []), (21, .warning, ["notice us: certificate"]), (20, .warning, ["fail us: certificate"]),
      (0, .critical, ["fail us: certificate"]),
    ]
    for (days, verdict, expected) in cases {
      var us = Fixture.status("us")
      us.report.certificates = [CertificateEnd(file: "us.crt", expiresAtMs: days * 86_400_000)]
      #expect(rows(us) == expected && Fixture.view(us).lag(asOfMs: 0).verdict() == verdict)
    }
  }

  @Test func anUnfinishedRefillFails() {
    var (status, state) = (Fixture.status("eu", to: ["us"]), NamespaceState(namespace: "a/b"))
    state.refilling = "persistent://a/b/t x"
    status.namespaces = [state]
    let rows = DoctorRow.all(in: HealthFacts(Fixture.view(status), nowMs: 1)).filter { $0.check == "refill" }
    #expect(rows.map(\.status) == [.fail])
    #expect(rows.first?.commands == ["meridian replication refill 'persistent://a/b/t x' --region eu"])
  }
}
