import Catalog
import LinkWire
import TestSupport
import Testing

@testable import Broker
@testable import Statistics

/// Numbers that a faulty or compromised region may send.
@Suite(.oneCore) struct LinkNumberTests {
  @Test func aFailoverRecordLeavesRoomForTheNextDecision() throws {
    var (late, revised) = (NamespaceHome(), NamespaceHome())
    late.epoch = Int(Int32.max) - 1
    revised.revision = Int(Int32.max)
    for home in [late, revised] {
      let message = try LinkHome(home, of: .publicDefault)
      #expect(throws: PolicyError.self) { _ = try message.decoded() }
    }
    let first = try LinkHome(NamespaceHome(), of: .publicDefault).decoded().home
    #expect(first == NamespaceHome())
  }

  @Test(arguments: [0, 86_400, 900_000_000])
  func theDecisionAfterTheHighestRecordArrivesASecondLater(seconds: Int) {
    let nowMs = 1_767_225_600_000 + Int64(seconds) * 1000
    var highest = NamespaceHome()
    highest.epoch = (1 << 30) + seconds - 1
    highest.revision = highest.epoch
    #expect(highest.mayArrive(nowMs: nowMs))
    var (activated, revised) = (highest, highest)
    activated.epoch += 1
    revised.revision += 1
    for next in [activated, revised] {
      #expect(!next.mayArrive(nowMs: nowMs))
      #expect(next.mayArrive(nowMs: nowMs + 1000))
    }
    #expect(highest.resettingEpochs(nowMs: nowMs).mayArrive(nowMs: nowMs + 1_024_000))
  }

  @Test(arguments: [Int64.min, Int64.max]) func aWrongClockKeepsTheLimitOfFailoverRecords(nowMs: Int64) {
    var last = NamespaceHome()
    last.epoch = Int(Int32.max) - NamespaceHome.epochsPerCycle
    #expect(NamespaceHome().mayArrive(nowMs: nowMs))
    #expect(!last.mayArrive(nowMs: nowMs))
  }

  @Test func aStandbyDoesNotPassOnAnImpossiblePartitionCount() throws {
    var reply = LinkClientQueryReply()
    reply.partitions = 12
    let count = try ClientQueries.partitions(in: reply, from: "us")
    #expect(count == 12)
    reply.partitions = .max
    #expect(throws: BrokerError.self) { _ = try ClientQueries.partitions(in: reply, from: "us") }
  }

  @Test func gapCountsCanBeAddedUp() {
    var gaps = ReplicationGaps()
    gaps.add(ReplicationGap(fromLedgerId: 1, fromEntryId: 1, throughLedgerId: 2, throughEntryId: 2, recordedAtMs: 3))
    var properties: [String: Int64] = [:]
    gaps.write(into: &properties, region: "")
    #expect(ReplicationGaps(properties: properties.mapValues { _ in Int64.max }, region: "").count == 1 << 32)
  }
}
