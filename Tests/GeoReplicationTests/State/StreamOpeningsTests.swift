import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

struct StreamOpeningsTests {
  @Test func openingsAreBoundedAndAnotherTenantGoesFirst() async {
    let openings = StreamOpenings(FairSlots.Limits(total: 2))
    let started = NIOLockedValueBox<[(tenant: String, done: @Sendable () -> Void)]>([])
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    for tenant in ["a", "a", "a", "b"] {
      openings.admit(for: SlotOwner(path: "\(tenant)/x"), on: loop) { done in
        started.withLockedValue { $0.append((tenant, done)) }
      }
    }
    #expect(started.withLockedValue { $0.count } == 2)
    started.withLockedValue { $0[0] }.done()
    await eventually { started.withLockedValue { $0.map(\.tenant) } == ["a", "a", "b"] }
  }
}
