import Broker
import Catalog
import EventLoops
import LinkWire
import Statistics
import TestSupport
import Testing
import Transport

@testable import GeoReplication

@Suite(.oneCore, .virtualTime) struct LinkInspectionTests {
  @Test func countsSurviveUnloadsAndReconnects() async throws {
    try await GeoPair.with(body: { pair in
      let topic = try GeoPair.topic("t")
      let producer = TestProducer("app", to: topic, in: pair.us)
      for round in 1...3 {
        try await producer.send(10, padding: 10_000)
        await eventually { try await pair.eu.stored(topic).count == round * 10 }
        let count = try #require(pair.us.replication.traffic.first?.namespaces[GeoPair.namespace])
        #expect((round * 100_000..<round * 103_000).contains(Int(count.bytes)))
        #expect(count.wireBytes > 0 && count.wireBytes < count.bytes / 3)
        if round == 1 { try await pair.us.broker.operations.unloadTopic(topic) } else { try await pair.toEU.reset() }
      }
      #expect(pair.eu.replication.traffic.first?.namespaces[GeoPair.namespace]?.bytes ?? 0 == 0)
    })
  }

  @Test func deletedNamespacesAreMergedWithoutLosingBytes() async throws {
    let meter = TrafficMeter()
    for index in 0..<3000 {
      meter.counter(for: try NamespaceName("t/n\(index)")) { $0.localName == "n0" }.withLockedValue { $0.bytes += 1 }
    }
    let counts = meter.report(to: "eu").namespaces
    #expect(counts.count <= TrafficMeter.mergeThreshold + 1 && counts["t/n0"]?.bytes == 1)
    #expect(counts.values.reduce(.zero, +).bytes == 3000)
  }

  @Test func detailsHaveBothCertificatesAndABriefFailure() async throws {
    try await GeoPair.with(body: { pair in
      await eventually { await pair.link(from: pair.us)?.state == .ok }
      let before = try #require(await pair.us.replication.linkDetails().first)
      #expect(before.localCertificate?.subject == "us" && before.handshake?.remoteCertificate?.subject == "eu")
      try await pair.toEU.reset()
      try await pause(for: .seconds(5))
      let after = try #require(await pair.us.replication.linkDetails().first)
      #expect(after.lag.connected && after.lastError != before.lastError)
    })
  }

  @Test func aTestReportsEachStep() async throws {
    try await GeoPair.with(body: { pair in
      let steps = await pair.us.replication.testLink(to: "eu", namespace: nil)
      #expect(steps.map(\.step).starts(with: ["settings", "dns", "tcp", "tls", "handshake", "admission", "lookup"]))
      #expect(steps.allSatisfy { $0.status != .failed })
      let missing = try NamespaceName("demo/missing")
      #expect(await pair.us.replication.testLink(to: "eu", namespace: missing).last?.status == .failed)
      // `join` checks a link before the namespace exists.
      #expect(await LinkProbe(to: "eu", from: pair.us.replication).check([missing]).isEmpty)
      #expect(await pair.us.replication.testLink(to: "ap", namespace: nil).map(\.fault) == [.configuration])
    })
  }

  @Test func everyExtensionHasAName() async {
    #expect(LinkHandshake.names(of: .all).count == LinkCapabilities.all.rawValue.nonzeroBitCount)
  }
}
