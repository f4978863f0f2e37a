import EventLoops
import Foundation
import LinkWire
import Protobuf
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Topics

@Suite(.oneCore, .virtualTime) struct RoutedRequestTests {
  private func failure(_ mesh: GeoMesh) async -> String? {
    do {
      _ = try await mesh["us"].replication.home(of: mesh.namespace, in: "eu")
      return nil
    } catch {
      return "\(error)"
    }
  }

  @Test(arguments: [false, true]) func aRequestFindsTheOtherWayRoundARing(isSilent: Bool) async throws {
    try await GeoMesh.with(GeoMesh.ring) { mesh in
      await eventually { mesh.regions.allSatisfy { $0.replication.channels.count == 2 } }
      try await pause(for: .seconds(2))
      try await mesh.cut("ap", "eu", silently: isSilent)
      #expect(await failure(mesh) == nil)
      try await mesh.cut("sa", "eu")
      let reason = await failure(mesh) ?? ""
      #expect(reason.contains("ap→eu") && reason.contains("sa→eu"), "\(reason)")
      try await mesh.heal("ap", "eu")
      await eventually { await failure(mesh) == nil }
    }
  }

  @Test func aRecordWithoutAURLConnectsOnceItHasOne() async throws {
    try await GeoMesh.with(GeoMesh.hub, relays: false) { mesh in
      let link = mesh["us"].replication.link(to: "eu")
      await eventually { link.status.reason.hasPrefix("no direct link") }
      try await mesh["us"].know(mesh["eu"])
      await eventually { link.status.isUp }
      try await mesh["us"].policies.updateCluster("eu") { $0 = ClusterData() }
      await eventually { link.status.reason.hasPrefix("no direct link") }
    }
  }

  @Test(arguments: ["ap", "eu"]) func everyRegionOnThePathMustHaveEnabledRelays(region: String) async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      await eventually { await failure(mesh) == nil }
      try await mesh[region].policies.updateNamespace(mesh.namespace) { $0.relay = nil }
      await eventually {
        await failure(mesh)?.contains("not enabled for namespace demo/orders in region \(region)") == true
      }
    }
  }

  @Test func aRelayActsOnlyWithinItsNamespaceAndTopology() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh async throws in
      await eventually { await failure(mesh) == nil }
      func send<Request: LinkMessage>(_ request: Request, path: [String] = ["us", "ap", "eu"]) async throws -> String {
        let message = try LinkRouted.with {
          ($0.namespace, $0.path, $0.sourceIncarnation) = (GeoPair.namespace, path, 1)
          ($0.kind, $0.body) = (Request.kind.rawValue, try request.serializedData())
        }
        do { return try await mesh["ap"].replication.request(message, to: "eu").error } catch { return "\(error)" }
      }
      let use = LinkTopicUse.with { $0.topic = "persistent://demo/orders/t" }
      #expect(try await send(use) == "")
      for path in [[], ["eu"], ["us", "eu"], ["sa", "ap", "eu"], ["eu", "ap", "eu"], ["us", "ap"]] {
        #expect(try await send(use, path: path).contains("does not match the relay topology"))
      }
      let foreign = LinkTopicUse.with { $0.topic = "persistent://public/default/t" }
      #expect(try await send(foreign).contains("does not concern"))
      #expect(try await send(LinkHomes()).contains("does not concern"))
    }
  }

  @Test func relayedReportsSurviveTheWayToAnotherBroker() throws {
    let sent = RelayedReports(items: [Data([0, 255, 7]), Data()], loadID: 9)
    let received = try PolicyJSON.decode(RelayedReports.self, from: PolicyJSON.encode(sent), what: "reports")
    #expect(received.items == sent.items && received.loadID == 9)
  }
}
