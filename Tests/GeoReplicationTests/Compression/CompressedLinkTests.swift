import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Catalog
@testable import GeoReplication

@Suite(.oneCore, .virtualTime) struct CompressedLinkTests {
  /// Replicates filler, and returns its size on the wire in percent.
  private func percent(_ producer: TestProducer, _ pair: GeoPair, size: Int, isOpaque: Bool = false) async throws -> Int
  {
    let (before, count, topic) = (pair.toEU.forwardedBytes, max(1, 200_000 / size), try GeoPair.topic("t"))
    try await producer.send(count, padding: size) { if isOpaque { $0.compression = .lz4 } }
    await eventually { (try? await pair.eu.stored(topic).count) == Int(producer.acknowledged) }
    let isEqual = try await pair.eu.stored(topic).map(\.text) == pair.us.stored(topic).map(\.text)
    #expect(isEqual)
    return 100 * (pair.toEU.forwardedBytes - before) / (count * size)
  }

  @Test(arguments: [4000, 50_000, 2_500_000]) func onlyPlainEntriesAreCompressed(size: Int) async throws {
    try await GeoPair.with { pair in
      let producer = TestProducer("app", to: try GeoPair.topic("t"), in: pair.us)
      for isOpaque in [false, true, false] {
        let share = try await percent(producer, pair, size: size, isOpaque: isOpaque)
        #expect(isOpaque ? share >= 100 : share < 20)
      }
    }
  }

  @Test func theSettingAndThePolicyApplyToAnOpenStream() async throws {
    try await GeoPair.with { pair in
      let producer = TestProducer("app", to: try GeoPair.topic("t"), in: pair.us)
      let steps: [(LinkCompression, Bool?)] = [
        (.auto, nil), (.off, true), (.level(12), nil), (.level(3), false), (.auto, true),
      ]
      for (setting, policy) in steps {
        pair.us.replication.setCompression(setting)
        _ = try await pair.us.policies.updateNamespace(NamespaceName(GeoPair.namespace)) { $0.linkCompression = policy }
        let share = try await percent(producer, pair, size: 4000)
        #expect(setting == .off || policy == false ? share >= 100 : share < 20)
      }
    }
  }

  @Test func compressionResumesAfterIdlenessAndOnANewConnection() async throws {
    try await GeoPair.with { pair in
      let producer = TestProducer("app", to: try GeoPair.topic("t"), in: pair.us)
      #expect(try await percent(producer, pair, size: 4000) < 20)
      try await pause(for: .seconds(31))
      #expect(try await percent(producer, pair, size: 4000) < 20)
      try await pair.toEU.reset()
      #expect(try await percent(producer, pair, size: 4000) < 20)
    }
  }

  @Test func pulsarsProtocolIsNotCompressed() async throws {
    try await GeoPair.with({ $0.linkProtocol = .pulsar }) { pair in
      let share = try await percent(TestProducer("app", to: GeoPair.topic("t"), in: pair.us), pair, size: 4000)
      #expect(share >= 100)
    }
  }
}
