import Catalog
import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore, .virtualTime) struct LinkEndpointTests {
  /// Otherwise it would prepare connections to them with the new credentials, and keep those made with the old ones.
  @Test func aLinkThatFindsAnotherTargetByItselfForgetsTheBrokers() async throws {
    try await GeoPair.with(body: { pair in
      let (service, loop) = (pair.us.replication, pair.us.replication.group.next())
      // The service does not know this link, so it reports no changed record.
      let link = Link(
        remote: "eu", region: "us", incarnation: pair.us.incarnation, policies: pair.us.policies,
        configuration: service.configuration, on: loop, logger: service.logger)
      link.start()
      await eventually { link.status.isUp }
      let (endpoint, connections) = try link.entrance(on: loop)
      let address = endpoint.target.address
      let isReached = try await loop.flatSubmit {
        connections.connection(to: address, options: endpoint.options).map { _ in connections.hasReached(address) }
      }.get()
      #expect(isReached)
      _ = try await pair.us.policies.updateCluster("eu") { $0.listenerName = "other" }
      try await pair.toEU.reset()
      await eventually(on: loop) { !connections.hasReached(address) }
      await link.stop()
    })
  }
}
