import EventLoops
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ entry: Int64) -> Position { entry < 0 ? .earliest : Position(ledgerID: 1, entryID: entry) }

@Suite(.oneCore) struct MarkerRoundsTests {
  private typealias Actions = [MarkerRounds.Action]

  /// One subscription "s". Regions whose names start with "p" are Pulsar clusters.
  private final class Rig {
    var now = NIODeadline.uptimeNanoseconds(10_000_000_000)
    var rounds: MarkerRounds
    var peers: [String: MarkerPeer] = [:]
    var sample = MarkerCopy.Sample(name: "s", markDelete: .earliest, lastAcknowledgedMs: 0)
    var head: Int64 = -1
    var first: Actions = []
    var copy: SubscriptionCopyStats? {
      rounds.copy(of: "s", in: "p", lastAcknowledgedMs: sample.lastAcknowledgedMs, now: now)
    }

    init(_ regions: String...) {
      rounds = MarkerRounds(idPrefix: "r", now: now)
      for region in regions { peers[region] = MarkerPeer(isPulsar: region.hasPrefix("p"), stream: 1, stored: at(9)) }
      first = tick()
      for region in regions { rounds.updateStored(of: "s", in: region) }
      head = 9
    }

    @discardableResult
    func tick(times: Int = 1) -> Actions {
      var actions = rounds.observe(peers)
      for _ in 0..<times {
        now = now + .seconds(1)
        actions += rounds.tick([sample], head: at(head), now: now)
      }
      return actions
    }

    @discardableResult
    func respond(_ id: Int, _ end: Int64?, by region: String = "p") -> Actions {
      rounds.responded(id: "r-\(id)", end: end.map(at), by: region, head: at(head))
    }

    func request(_ id: String, _ fingerprint: Int) -> Actions {
      rounds.requested(id: id, fingerprint: fingerprint, by: "p", head: at(head))
    }

    /// Pairs local entry 9 with Pulsar's 50.
    func withSnapshot() -> Rig {
      tick()
      respond(1, 50)
      return self
    }

    @discardableResult
    func consume(_ entry: Int64) -> Actions {
      (sample.markDelete, sample.acknowledged) = (at(entry), at(entry))
      sample.lastAcknowledgedMs += 1
      return tick()
    }
  }

  private func update(_ entry: Int64, _ region: String = "p") -> MarkerRounds.Action {
    .send(.update(subscription: "s", positions: [region: at(entry)]), to: region)
  }

  private func request(_ id: Int, _ region: String = "p") -> MarkerRounds.Action {
    .send(.request(id: "r-\(id)"), to: region)
  }

  @Test func theCopyIsCreatedBeforeAnythingIsAcknowledged() {
    #expect(Rig("p").first == [update(-1)])
  }

  @Test(arguments: [
    ("", true), ("2.9.5", true), ("2.10.4.3", true), ("2.10.5", false), ("2.11.1", true), ("2.11.2", false),
    ("3.0.1", true), ("3.0.2-SNAPSHOT", false), ("3.1.0", false), ("4.0.8", false),
  ])
  func olderReleasesCreateCopiesAtTheEnd(version: String, expected: Bool) {
    #expect(PulsarRelease(serverVersion: "Pulsar Server" + version)?.createsCopiesAtEnd == expected)
  }

  @Test func aCopyThatMayStartAtTheEndWouldSkipUntilItsBacklogIsAcknowledged() {
    let rig = Rig("p").withSnapshot()
    #expect(rig.copy?.wouldSkip == false)
    rig.peers["p"]!.createsCopiesAtEnd = true
    rig.consume(8)
    #expect(rig.copy?.wouldSkip == true)
    (rig.head, rig.peers["p"]!.stored) = (12, at(12))
    rig.tick()
    rig.respond(2, 60)
    rig.head = 20
    rig.consume(11)
    #expect(rig.copy?.wouldSkip == true)
    rig.consume(12)
    #expect(rig.copy?.wouldSkip == false)
  }

  @Test func markersDoNotOvertakeEntries() {
    let rig = Rig("p")
    rig.head = 12
    #expect(rig.request("a", 1).isEmpty)
    #expect(rig.tick().isEmpty)
    #expect(!rig.rounds.isReleased(by: at(11), in: "p") && rig.rounds.isReleased(by: at(12), in: "p"))
    (rig.head, rig.peers["p"]!.stored) = (20, at(12))
    #expect(rig.tick() == [.send(.response(id: "a", end: at(12)), to: "p"), request(1)])
  }

  @Test func aResentRequestIsNotAnsweredAsASecondRound() {
    let rig = Rig("p", "p2")
    #expect([1, 1, 2].map { rig.request("a", $0).count } == [1, 0, 1])
  }

  @Test func anUpdateWaitsForTheEntriesThatArrivedBeforeTheResponse() {
    let rig = Rig("p")
    rig.tick()
    rig.head = 12
    rig.respond(1, 50)
    #expect(rig.consume(11).isEmpty)
    #expect(rig.consume(12) == [update(50)])
  }

  @Test func twoPulsarClustersNeedASecondRoundAndKeepTheFirstPositions() {
    let rig = Rig("p", "p2")
    #expect(rig.consume(9) == [request(1), request(1, "p2")])
    #expect(rig.respond(1, 50).isEmpty)
    #expect(rig.respond(1, 70, by: "p2") == [request(2), request(2, "p2")])
    #expect(rig.respond(2, 55).isEmpty)
    #expect(rig.respond(1, 70, by: "p2").isEmpty, "a resent response")
    #expect(rig.respond(2, 75, by: "p2") == [update(50), update(70, "p2")])
    #expect(rig.tick() == [request(3), request(3, "p2")], "entries may have been in flight between the clusters")
  }

  @Test func aThirdMeridianRegionDeliversItsEntriesFirst() {
    let rig = Rig("p", "eu")
    rig.consume(9)
    #expect(rig.respond(1, 50) == [.barrier(id: "r-2", region: "eu")])
    rig.head = 10
    #expect(rig.respond(2, nil, by: "eu").isEmpty)
    #expect(rig.consume(10) == [update(50)])
  }

  @Test func anUnreachableRegionStopsSnapshotsAndIsReported() {
    let rig = Rig("p", "eu")
    rig.tick()
    rig.peers["eu"]?.obstacle = "down"
    #expect(rig.consume(9).isEmpty)
    #expect(rig.respond(1, 50).isEmpty)
    #expect(rig.copy?.problem == "down")
  }

  @Test func aStandbyReportsNeitherExpiryNorOtherRegionsAcknowledgements() {
    let rig = Rig("p").withSnapshot()
    rig.sample.markDelete = at(9)
    #expect(rig.tick().isEmpty)
    rig.sample.acknowledged = at(9)
    #expect(rig.tick().isEmpty)
  }

  @Test func aSeekBackCancelsAPendingUpdate() {
    let rig = Rig("p")
    rig.consume(9)
    (rig.sample.markDelete, rig.sample.acknowledged) = (at(2), nil)
    rig.tick()
    #expect(rig.respond(1, 50).isEmpty)
    #expect(rig.copy?.wouldSkip == false)
    rig.consume(9)
    rig.sample.markDelete = at(2)
    rig.tick()
    #expect(rig.copy?.wouldSkip == true)
  }

  @Test func positionsDoNotOutliveTheStream() {
    let rig = Rig("p").withSnapshot()
    rig.peers["p"]?.stream = 2
    #expect(rig.consume(9) == [update(-1), request(2)])
    rig.rounds.updateStored(of: "s", in: "p")
    #expect(rig.respond(2, 3) == [update(3)])
  }

  @Test func anUpdateCoversOnlyThePulsarClustersThatItLists() {
    let rig = Rig("p", "p2", "p3", "eu")
    let origins = [at(9), at(10)].map {
      rig.rounds.updated("s", through: $0, listing: ["us", "eu", "p2"], by: "p", head: at(9))
    }
    #expect(origins[0] == ["p", "p2"])
    #expect(origins[1] == nil)
  }

  @Test func aCopyIsStaleUntilItsUpdateIsStoredAndThenCostsNothing() {
    let rig = Rig("p").withSnapshot()
    rig.consume(9)
    rig.tick(times: 4)
    #expect(rig.copy?.staleSeconds == 5)
    rig.rounds.updateStored(of: "s", in: "p")
    #expect(rig.tick(times: 100).isEmpty)
    #expect(rig.copy?.staleSeconds == 0)
    rig.sample.lastAcknowledgedMs += 1
    rig.now = rig.now + .milliseconds(500)
    #expect(rig.copy?.staleSeconds == 0.5, "an acknowledgement since the last tick")
  }

  @Test func anIdleTopicStopsAskingAClusterThatDoesNotAnswer() {
    let rig = Rig("p")
    #expect(rig.tick(times: 2000) == [request(1), request(2), request(3)])
    #expect(rig.copy?.problem == "no response to a snapshot request from p")
  }

  @Test func memoryIsBoundedAndOldSnapshotsStayUseful() throws {
    var (snapshots, answers) = (MarkerSnapshots(), MarkerAnswers())
    for entry in Int64(0)..<3600 {
      snapshots.add(.init(remote: at(entry), local: at(entry), covered: at(entry)))
      answers.requested(id: "\(entry)", fingerprint: 0, end: at(entry))
    }
    let responses = answers.takeResponses(stored: .latest)
    #expect(snapshots.count == MarkerSnapshots.capacity && responses.count == MarkerAnswers.capacity)
    for lag: Int64 in [0, 3, 60, 900, 3599] {
      let repeated = 3599 - lag - (try #require(snapshots.newest(through: at(3599 - lag)))).local.entryID
      #expect(repeated <= lag / 8)
    }
  }
}
