import TestSupport
import Testing

@testable import Election
@testable import Topics

@Suite(.oneCore) struct SubscriptionQuorumTests {
  @Test func regionsThatCannotHaveTheSubscriptionAreNotAwaited() {
    let rule = SubscriptionQuorum(regions: 2, fence: nil)
    #expect(rule.awaited(among: ["eu": .missing, "ap": .missing]) == ["ap", "eu"])
    #expect(rule.awaited(among: ["eu": .missing, "ap": .saved]) == [])
    #expect(rule.awaited(among: ["eu": .missing, "ap": .impossible]) == ["eu"])
    #expect(rule.awaited(among: ["eu": .impossible]) == [])
  }

  @Test func underALeaseOnlyAwaitedStandbysCount() {
    let both = QuorumFence(permit: Permit(term: 1, awaited: ["eu"], backers: []))
    #expect(SubscriptionQuorum(regions: 2, fence: both).awaited(among: ["eu": .missing, "sa": .saved]) == ["eu"])
    let alone = QuorumFence(permit: Permit(term: 1, awaited: [], excluded: ["eu"], backers: []))
    #expect(SubscriptionQuorum(regions: 2, fence: alone).awaited(among: ["eu": .missing]) == [])
  }
}
