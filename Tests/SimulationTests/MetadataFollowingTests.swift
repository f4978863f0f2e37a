import TestSupport
import Catalog
import EventLoops
import MetadataStore
import Testing

@testable import Simulation

@Suite("Simulation: users of metadata", .oneCore) struct MetadataFollowingTests {
  private func run(_ body: @escaping @Sendable (MetadataClient, MetadataClient, Stage) async throws -> Void) throws {
    let stage = Stage(seed: 1, isVerbose: false)
    let (internet, server) = (Internet(stage, roundTrip: .zero), MetadataServer())
    let clients = ["a", "b"].map { MetadataClient(server, Machine($0, in: "us", internet)) }
    let end: Void? = try stage.world.run(on: clients[0].machine.process.next(), limit: .seconds(600)) {
      try await body(clients[0], clients[1], stage)
    }
    #expect(end != nil)
  }

  @Test(arguments: [false, true]) func aLeasedKeyComesBackUnlessAnotherHasIt(hasRival: Bool) throws {
    try run { a, b, stage in
      let own = LeasedKey("/seat", value: [1], .exclusive, ttl: .seconds(10), in: a)
      let rival = LeasedKey("/seat", value: [2], .exclusive, ttl: .seconds(10), in: b)
      #expect(try await own.take() == nil)
      own.keep(
        on: a.machine.process.next(), logger: stage.logger("a"))
      #expect(try await rival.take() == [1])
      a.isCut = true
      try await pause(for: .seconds(15))
      #expect(try await b.get("/seat") == nil)
      if hasRival { try await rival.take() }
      a.isCut = false
      try await pause(for: .seconds(3))
      #expect(try await b.get("/seat")?.value == [hasRival ? 2 : 1])
      await own.release()
      #expect(try await b.get("/seat")?.value == (hasRival ? [2] : nil))
      await rival.release()
    }
  }

  @Test(arguments: [false, true]) func aMissedDeletionIsFoundAndHidesNoLaterRecord(isRecreated: Bool) throws {
    try run { a, b, stage in
      // These fill the first page. The cluster's record is the newest of all.
      for index in 0..<1000 { try await b.put("/admin/other/\(index)", []) }
      let writer = try await PolicyStore.open(metadata: b, localCluster: "us", logger: stage.logger("b"))
      try await writer.createCluster(
        "eu", ClusterData(serviceUrl: "http://eu:8080", brokerServiceUrl: "pulsar://eu:6650"))
      let record = try await b.require("/admin/clusters/eu")
      let follower = try await PolicyStore.open(metadata: a, localCluster: "us", logger: stage.logger("a"))
      #expect(follower.clusters() == ["eu"])
      a.isCut = true
      try await b.delete(record.key)
      if isRecreated {
        a.afterNextPage = {
          try await b.put(record.key, record.value)
          try await b.put("/admin/other/last", [])
        }
      }
      a.isCut = false
      try await pause(for: .seconds(10))
      #expect(follower.clusters() == (isRecreated ? ["eu"] : []))
    }
  }

  @Test func aChangeThatCouldNotBeReadIsReadLater() throws {
    try run { a, b, stage in
      let follower = try await PolicyStore.open(metadata: a, localCluster: "us", logger: stage.logger("a"))
      let writer = try await PolicyStore.open(metadata: b, localCluster: "us", logger: stage.logger("b"))
      a.failures = 200
      try await writer.createCluster(
        "eu", ClusterData(serviceUrl: "http://eu:8080", brokerServiceUrl: "pulsar://eu:6650"))
      try await pause(for: .seconds(1))
      #expect(follower.clusters() == [])
      a.failures = 0
      try await pause(for: .seconds(10))
      #expect(follower.clusters() == ["eu"])
    }
  }
}
