import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct ReplicatorRefusalsTests {
  private final class Producer: Sendable {}

  @Test func aRefusalExpiresUnlessItsProducerStillWaits() throws {
    let (refusals, topic, start) = (ReplicatorRefusals(), try TopicName("t"), NIODeadline.now())
    func reasons(after seconds: Int64) -> [String]? {
      refusals.current(in: "us", now: start + .seconds(seconds))?.map(\.reason)
    }
    withExtendedLifetime(Producer()) { producer in
      refusals.note(.creation, of: topic, by: "java", reason: "creation", now: start)
      refusals.note(.schema, of: topic, by: "java", reason: "schema", producer: producer, now: start)
      #expect(reasons(after: 149) == ["creation", "schema"])
      #expect(reasons(after: 3600) == ["schema"])
    }
    #expect(reasons(after: 3600) == nil)
  }
}
