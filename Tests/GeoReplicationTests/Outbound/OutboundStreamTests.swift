import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Topics

@Suite(.oneCore) struct StreamTimingTests {
  private func at(_ second: Int64) -> NIODeadline { .distantPast + .seconds(second) }

  private func stalls(_ watch: inout StallWatch, sent: Int64?, queued: Int64? = nil, now: Int64) -> Bool {
    watch.check(oldestSentAt: sent.map(at), queueProgress: queued.map(at), timeout: .seconds(30), now: at(now)) != nil
  }

  @Test func aStreamStallsAfterTheTimeoutWithoutAReceipt() {
    var watch = StallWatch()
    #expect(!stalls(&watch, sent: nil, now: 100))
    #expect(!stalls(&watch, sent: 100, now: 129))
    watch.progressed(now: at(129))
    #expect(!stalls(&watch, sent: 101, now: 158))
    #expect(stalls(&watch, sent: 101, now: 159))
  }

  @Test func aStreamStallsOnlyAfterItsQueueHasStopped() {
    var watch = StallWatch()
    #expect(!stalls(&watch, sent: 0, queued: 60, now: 60))
    #expect(!stalls(&watch, sent: 0, now: 89))
    #expect(stalls(&watch, sent: 0, now: 90))
  }

  @Test func anUnansweredSchemaStallsAStream() {
    var watch = StallWatch()
    watch.setAwaitsSchema(true, now: at(100))
    #expect(!stalls(&watch, sent: nil, now: 129))
    #expect(stalls(&watch, sent: nil, now: 130))
    watch.setAwaitsSchema(false, now: at(130))
    #expect(!stalls(&watch, sent: nil, now: 200))
  }

  @Test func theBackoffDoublesUpToItsMaximumUntilItIsReset() {
    let timings = ReplicatorState.Configuration(backoffInitial: .seconds(1), backoffMaximum: .seconds(5))
    var backoff = StreamBackoff()
    let delays = (0..<100).map { _ in backoff.failed(timings) }
    #expect(delays == [.seconds(1), .seconds(2), .seconds(4)] + Array(repeating: .seconds(5), count: 97))
    backoff.reset()
    #expect(backoff.failed(timings) == .seconds(1))
    backoff.skipToMaximum()
    #expect(backoff.failed(timings) == .seconds(5))
  }
}

/// In the hub topology, `us` sends directly and `ap` relays to `eu`.
@Suite(.oneCore, .virtualTime) struct OutboundStreamTests {
  @Test(arguments: ["us", "ap"]) func eachHopKeepsToItsDispatchRate(limited: String) async throws {
    let rate = DispatchRate(dispatchThrottlingRateInMsg: 2)
    try await GeoMesh.with(
      GeoMesh.hub, namespace: { $0.replicatorDispatchRate[limited] = rate },
      body: { mesh in
        let (topic, start) = (try GeoMesh.topic("rate"), NIODeadline.now())
        try await TestProducer("app", to: topic, in: mesh["us"]).send(30)
        await eventually(within: .seconds(60)) { sequences(try await mesh["eu"].stored(topic))["app"] == Array(0..<30) }
        #expect(NIODeadline.now() - start >= .seconds(12))
      })
  }

  @Test func eachHopRegistersTheSchema() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let topic = try GeoMesh.topic("schema")
      var schema = ProtoSchema()
      (schema.name, schema.type, schema.schemaData) = ("text", .string, .init("".utf8))
      try await TestProducer("app", to: topic, in: mesh["us"]).send(5, schema: schema)
      await eventually { try await mesh["eu"].stored(topic).count == 5 }
      let version = try #require(try await mesh["eu"].stored(topic).last?.schemaVersion)
      #expect(try await mesh["eu"].broker.topics.existingTopic(topic).schema(version: version) != nil)
    }
  }

  @Test func anEntryThatFailsTheAuditStopsItsSourceAndIsNotSent() async throws {
    try await GeoPair.with { pair in
      let name = try GeoPair.topic("audit")
      try await TestProducer("app", to: name, in: pair.us).send(1)
      await eventually { try await pair.eu.stored(name).count == 1 }
      let topic = try #require(pair.us.broker.topics.loadedTopic(name))
      let entry = try #require(try await topic.log.lastEntry(after: .earliest) { _ in true })
      let violated = try await topic.eventLoop.submit {
        let replicator = try #require(topic.runningReplicators["eu"] as? Replicator)
        let (source, connection) = (RecordingSource(topic), try #require(replicator.stream?.connection))
        let stream = OutboundStream(of: source, origin: "us", over: replicator.link, on: connection)
        defer { stream.close() }
        stream.opened(at: entry.position)
        let header = try EntryHeader.parse(entry.payload)
        let metadata = try MessageMetadataView(header.metadata)
        let parts = try #require(try stream.prepare(header, metadata, at: entry.position))
        for isPermitted in [true, false] {
          let sent = OutboundEntry(position: entry.position, messages: 1, bytes: 1, isPermitted: isPermitted)
          #expect(!stream.write(parts, metadata, stamped: nil, as: sent))
        }
        return source.violated
      }.get()
      #expect(violated == [.order, .permittedRegion])
    }
  }
}

private final class RecordingSource: OutboundSource, @unchecked Sendable {
  let topic: Topic
  let throttle = ReplicatorThrottle()
  var violated: [Invariant] = []

  init(_ topic: Topic) { self.topic = topic }

  func pump() {}
  func received(_ receipt: SendReceiptCommand, on stream: OutboundStream) {}
  func ended(_ stream: OutboundStream, failure: String?) {}
  func stop(violating violation: ReplicationAudit.Violation) { violated.append(violation.invariant) }
}
