import Catalog
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct LossDetectorTests {
  private func survivor(_ name: String, _ holding: OriginHolding?, completeThroughMs: Int64? = nil) -> RegionStatus {
    var status = Fixture.status(name, to: ["us"])
    status.origins = holding.map { [$0] } ?? []
    if let completeThroughMs {
      let us = Fixture.status("us", to: [name], atMs: completeThroughMs)
      status.contacts = [SourceContact(us, receiver: name, heardAtMs: 1, previous: nil)]
    }
    return status
  }

  private func found(_ statuses: RegionStatus..., accepted: [AcceptedLoss] = []) -> [String] {
    LossDetector(current: statuses, accepted: accepted).losses.map {
      "\($0.missingIn) lacks \($0.messages.map(String.init) ?? "some") of \($0.heldBy)"
    }
  }

  @Test func aRebuiltRegionLacksItsHistoryUntilItExpiresOrIsAccepted() {
    let rebuilt = Fixture.status("us", incarnation: 2)
    let eu = survivor("eu", Fixture.holding(.replaced, entry: 9, missing: ["us": 10]))
    #expect(found(rebuilt, eu) == ["us lacks 10 of eu"])
    #expect(
      found(rebuilt, survivor("eu", Fixture.holding(.live, entry: 9))) == ["us lacks some of eu"], "eu is not aware yet"
    )
    #expect(found(rebuilt, survivor("eu", Fixture.holding(.replaced, entry: 9, missing: ["us": 0]))).isEmpty)
    #expect(found(rebuilt, eu, accepted: [AcceptedLoss(origin: Fixture.us, throughMs: 109_000)]).isEmpty)
    #expect(!found(rebuilt, eu, accepted: [AcceptedLoss(origin: Fixture.us, throughMs: 108_999)]).isEmpty)
    #expect(found(Fixture.status("us"), eu).isEmpty, "the original has returned")
  }

  @Test func aSurvivorThatLoadsItsTopicsIsNotCompared() {
    func uncompared(_ holdings: OriginHolding...) -> [String] {
      var statuses: [RegionStatus] = zip(["eu", "ap"], holdings).map { survivor($0, $1) }
      for index in statuses.indices { statuses[index].isComplete = true }
      return LossDetector(current: statuses, accepted: []).uncompared(for: "us")
    }
    let loaded: OriginHolding = Fixture.holding(.silent, entry: 9)
    var loading: OriginHolding = Fixture.holding(.silent, entry: 4)
    loading.isComplete = false
    #expect(uncompared(loaded, loading) == ["ap"])
    #expect(uncompared(Fixture.holding(.live, entry: 4), loaded) == ["eu"])
    #expect(uncompared(loaded, loaded).isEmpty)
    #expect(uncompared(loading).isEmpty, "there is no second survivor")
  }

  @Test func anAcceptanceLapsesWhenItsOriginReturns() {
    let accepted: [AcceptedLoss] = [AcceptedLoss(origin: Fixture.us, throughMs: 106_000)]
    let unaware = survivor("ap", OriginHolding(origin: Fixture.us, state: .accepted), completeThroughMs: 104_500)
    let behind = survivor("ap", Fixture.holding(.silent, entry: 4), completeThroughMs: 104_500)
    func eu(entry: Int64, heardMs: Int64) -> RegionStatus {
      survivor("eu", Fixture.holding(.silent, entry: entry), completeThroughMs: heardMs)
    }
    #expect(found(eu(entry: 5, heardMs: 106_000), behind, accepted: accepted).isEmpty)
    #expect(found(eu(entry: 9, heardMs: 110_000), unaware, accepted: accepted) == ["ap lacks some of eu"])
    #expect(
      found(eu(entry: 5, heardMs: 110_000), behind, accepted: accepted) == ["ap lacks some of eu"],
      "an older message can have arrived since")
  }

  @Test func aRegionThatHasLeftReportsOnlyWhatNoRefillHasSent() {
    let rebuilt = Fixture.status("us", incarnation: 2)
    var sent = Fixture.holding(.replaced, entry: 9, missing: ["us": 10, "ap": 0])
    sent.refilledNamespaces = ["a/b"]
    func ap(entry: Int64, count: UInt64) -> RegionStatus {
      var status = Fixture.status("ap")
      status.namespaces = []
      status.origins = [Fixture.holding(.replaced, entry: entry, missing: ["us": count, "eu": 0])]
      return status
    }
    #expect(found(rebuilt, survivor("eu", sent), ap(entry: 9, count: 10)).isEmpty)
    #expect(found(rebuilt, survivor("eu", sent), ap(entry: 10, count: 10)) == ["us lacks 10 of ap"])
    #expect(found(rebuilt, survivor("eu", sent), ap(entry: 9, count: 12)) == ["us lacks 12 of ap"])
  }

  @Test func survivorsThatHoldDifferentAmounts() {
    let eu = survivor("eu", Fixture.holding(.silent, entry: 9, missing: ["ap": 5]))
    #expect(
      found(eu, survivor("ap", Fixture.holding(.silent, entry: 4), completeThroughMs: 104_500)) == ["ap lacks 5 of eu"])
    #expect(found(eu, survivor("ap", nil)) == ["ap lacks 5 of eu"])
    #expect(found(eu, survivor("ap", Fixture.holding(.silent, entry: 9))).isEmpty)
  }

  @Test func anOriginThatWasRestoredCannotSayWhatItHasReplicated() throws {
    let eu = survivor("eu", Fixture.holding(.silent, entry: 9, missing: ["ap": 5]))
    var ap = survivor("ap", Fixture.holding(.silent, entry: 4), completeThroughMs: 200_000)
    #expect(found(eu, ap).isEmpty)
    for (heardMs, losses) in [(199_000 as Int64, []), (110_000, ["ap lacks 5 of eu"])] {
      #expect(found(survivor("eu", eu.origins[0], completeThroughMs: heardMs), ap) == losses)
    }
    var (record, us) = (CopyRecord(), Fixture.status("us", to: ["ap"], atMs: 201_000))
    record.noteRestore(losing: 1, in: 0, peers: ["eu"])
    us.copies = [try #require(CopyHealth(record, of: NamespaceName("a/b"), in: "us", isActive: false))]
    ap.contacts = [SourceContact(us, receiver: "ap", heardAtMs: 2, previous: ap.contacts[0])]
    #expect(found(eu, ap) == ["ap lacks 5 of eu"])
  }

  @Test(arguments: [false, true]) func aSurvivorsShortfallIsRefilledOrAcceptedByName(isRebuilt: Bool) throws {
    let state: OriginHolding.State = isRebuilt ? .replaced : .silent
    var statuses: [RegionStatus] = [
      survivor("eu", Fixture.holding(state, entry: 9, missing: ["ap": 5, "us": 0])),
      survivor("ap", Fixture.holding(state, entry: 4, missing: ["us": 0]), completeThroughMs: 104_500),
    ]
    if isRebuilt { statuses.append(Fixture.status("us", incarnation: 2)) }
    let losses: [MessageLoss] = LossDetector(current: statuses, accepted: []).losses
    let loss: MessageLoss = try #require(losses.first)
    let refill: String = "meridian replication refill \(loss.namespace) --region ap" + (isRebuilt ? "" : " --lost us")
    #expect(Remedy(loss.remedy).commands == [refill, "meridian accept-loss us --missing-in ap"])
    #expect(MessageLoss.refusal(toAccept: "us", missingIn: [], among: losses).contains("To copy them, run: \(refill)"))
    #expect(MessageLoss.refusal(toAccept: "us", missingIn: ["ap"], among: losses).isEmpty)
  }

  @Test func aDifferenceInAnUnlistedPartitionIsReported() {
    func status(_ name: String, entry: Int64, completeThroughMs: Int64) -> RegionStatus {
      var holding = Fixture.holding(.silent, entry: entry)
      let topic = holding.marks[0].topic
      holding.marks += (0..<200).map { .init(topic: "\(topic)\($0)", ledger: 1, entry: 1, storedAtMs: 200_000) }
      holding.sumMarks()
      holding.keepNewestMarks(OriginHolding.maximumMarks)
      return survivor(name, holding, completeThroughMs: completeThroughMs)
    }
    let eu = status("eu", entry: 9, completeThroughMs: 300_000)
    #expect(found(eu, status("ap", entry: 4, completeThroughMs: 104_500)) == ["ap lacks some of eu"])
    #expect(found(eu, status("ap", entry: 9, completeThroughMs: 104_500)).isEmpty)
  }

  @Test func ordinaryLagAndRestrictedMessagesAreNoLoss() {
    let (eu, behind) = (survivor("eu", Fixture.holding(.silent, entry: 9)), Fixture.holding(.silent, entry: 4))
    #expect(found(eu, survivor("ap", behind)) == ["ap lacks some of eu"])
    #expect(found(eu, survivor("ap", behind), Fixture.status("us")).isEmpty, "us is running")
    #expect(found(eu, survivor("ap", Fixture.holding(.live, entry: 4))).isEmpty, "ap still hears from us")
    #expect(found(eu, survivor("ap", behind, completeThroughMs: 110_000)).isEmpty, "us reported no backlog for ap")
    let restricted = survivor("eu", Fixture.holding(.silent, entry: 9, missing: ["ap": 0]))
    #expect(found(restricted, survivor("ap", behind)).isEmpty, "replicate_to excluded ap")
    #expect(found(eu, Fixture.status("ap", to: ["eu"])).isEmpty, "ap never replicated with us")
    var loading = behind
    loading.isComplete = false
    #expect(found(eu, survivor("ap", loading)).isEmpty)
  }
}
