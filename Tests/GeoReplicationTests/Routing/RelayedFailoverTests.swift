import EventLoops
import Failover
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Topics

/// Failovers between `us` and `eu`, which have no working direct link.
@Suite(.oneCore, .virtualTime) struct RelayedFailoverTests {
  private func failOver(_ mesh: GeoMesh, to target: String, isForced: Bool = false) async throws {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    var options = FailoverCoordinator.Options()
    options.isForced = isForced
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    var coordinator = FailoverCoordinator(mesh.namespace, sites: sites)
    coordinator.stepTimeout = .seconds(10)
    _ = try await coordinator.run(to: target, options)
  }

  @Test(arguments: [GeoMesh.hub, GeoMesh.triangle])
  func aPlannedFailoverMovesEveryMessageAndAcknowledgement(links: [String]) async throws {
    try await GeoMesh.with(links, delay: .milliseconds(50)) { mesh in
      if links == GeoMesh.triangle { try await mesh.cut("us", "eu") }
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await failOver(mesh, to: "us")
      try await us.subscribe()
      try await us.producer.send(4)
      try await us.acknowledge(["us-0", "us-2"])
      try await failOver(mesh, to: "eu")
      #expect(try await eu.backlog() == ["us-1", "us-3"])
      let lookup = try await us.region.broker.router.remoteLookup(
        us.name, listener: nil, userAgent: "curl", isTLS: false, hasAuthorization: true)
      guard case .owner(let owner) = lookup else { throw TestSupportError("the standby did not ask the active region") }
      #expect(owner.serviceURL.hasSuffix(":\(eu.region.port)"))
      try await eu.producer.send(1)
      try await eu.acknowledge(["us-1"])
      try await failOver(mesh, to: "us")
      #expect(try await us.backlog() == ["eu-0", "us-3"])
    }
  }

  @Test func aPlannedFailoverStopsWithoutAPath() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      try await failOver(mesh, to: "us")
      try await mesh.cut("ap", "eu")
      let error = await #expect(throws: FailoverError.self) { try await failOver(mesh, to: "eu") }
      #expect(error?.description.contains("no relay reaches eu: ap→eu") == true)
    }
  }

  @Test func aStartingSpokeAsksTheOtherSpokeBeforeItServes() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      func access() async -> ClientAccess {
        await mesh["us"].broker.router.awaitClientAccess(to: mesh.namespace, for: .producer)
      }
      try await failOver(mesh, to: "us")
      try await mesh.restart("us")
      let start = NIODeadline.now()
      #expect(await access() == .serve)
      #expect(NIODeadline.now() - start < .seconds(2))

      for name in ["us", "ap"] { try await mesh.kill(name) }
      try await failOver(mesh, to: "eu", isForced: true)
      for name in ["us", "ap"] { try await mesh.restart(name) }
      guard case .redirect("eu", _) = await access() else { throw TestSupportError("us did not redirect to eu") }
    }
  }

  @Test func aMessageIDOfTheOtherSpokeIsTranslated() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      for region in mesh.regions { try await region.useOwnLedgerIDs() }
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await SubscriptionCopy(mesh["ap"]).producer.send(3)
      for copy in [us, eu] { await copy.wait(entries: 3) }
      let (id, expected) = (try await us.position("ap-1"), try await eu.position("ap-1"))
      await eventually {
        try await eu.region.broker.idResolver.resolve(id, in: eu.topic).map { $0.isExact && $0.position == expected }
          == true
      }
    }
  }
}
