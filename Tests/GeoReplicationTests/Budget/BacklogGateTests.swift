import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct BacklogGateTests {
  @Test func largeReadsStartInSeparateTurnsOfTheLoop() async {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let events = NIOLockedValueBox<[String]>([])
    loop.execute {
      let gate = BacklogGate(on: loop)
      func read(_ name: String) {
        guard gate.admit(512 << 10) else { return gate.wait { read(name) } }
        events.withLockedValue { $0.append(name) }
        loop.execute { events.withLockedValue { $0.append("other work") } }
      }
      for name in ["a", "b", "c"] { read(name) }
    }
    await eventually { events.withLockedValue { $0 } == ["a", "other work", "b", "other work", "c", "other work"] }
  }
}
