import TestSupport
import Testing

@testable import Admin

@Suite(.oneCore) struct SubscriptionNameTests {
  private func name(_ decodedOnce: String, from agent: String, at path: String = "/:topic/subscription/:subscription")
    -> String?
  {
    let route = Route(method: "GET", pattern: path, action: .consume) { _ in .noContent }
    return route.decodingSubscription(in: ["subscription": decodedOnce], userAgent: agent)["subscription"]
  }

  @Test func namesAreDecodedAsTheirClientEncodesThem() {
    #expect(name("a%2Fb+c%2B", from: "Pulsar-Java-v4.0.8") == "a/b c+")
    #expect(name("a%2Fb+c", from: "curl") == "a/b+c")
    #expect(name("100%", from: "curl") == "100%")
    #expect(name("a%2Fb", from: "meridian") == "a%2Fb")
    #expect(name("a%2Fb", from: "Pulsar-Java-v4.0.8", at: "/:namespace/unsubscribe/:subscription") == "a%2Fb")
  }
}
