import Catalog
import TestSupport
import Testing

@testable import Access

@Suite(.oneCore) struct AuthorizerTests {
  private func mayConsume(
    _ role: String, _ topic: String = "t", _ subscription: String = "s", wildcards: Bool = true, mode: String = "None"
  ) -> Bool {
    var (settings, auth, namespace) = (AccessConfiguration(), AuthPolicies(), NamespacePolicies())
    (settings.allowsWildcards, settings.superUsers) = (wildcards, ["Kate"])
    auth.namespaceAuth = ["a.*": ["consume"], "*.z": ["consume"], "m*m": ["consume"]]
    auth.topicAuth = ["persistent://public/default/t": ["one": ["consume"]]]
    auth.subscriptionAuthRoles = ["reserved": ["one", "ungranted"]]
    (namespace.authPolicies, namespace.subscriptionAuthMode) = (auth, mode)
    return Authorizer(settings: settings, tenant: nil, namespace: namespace).allows(
      role, Permission(.consume, try! TopicName(topic), subscription: subscription))
  }

  @Test func rolesMatchByTheirBytesOrByAStarAtAnEnd() {
    #expect(["a.1", "1.z", "mum", "b.a.1", "Kate", "\u{212A}ate"].filter { mayConsume($0) } == ["a.1", "1.z", "Kate"])
    #expect(!mayConsume("a.1", wildcards: false))
  }

  @Test func aGrantOnATopicCoversItsPartitionsAndNothingElse() {
    #expect(
      ["t", "t-partition-3", "t2", "non-persistent://public/default/t"].filter { mayConsume("one", $0) } == [
        "t", "t-partition-3",
      ])
  }

  @Test func functionsSourcesAndSinksAreGrantedSeparately() {
    var (auth, namespace) = (AuthPolicies(), NamespacePolicies())
    auth.namespaceAuth = ["f": ["functions"], "in": ["sources"], "out": ["sinks"]]
    namespace.authPolicies = auth
    let authorizer = Authorizer(settings: AccessConfiguration(), tenant: nil, namespace: namespace)
    for (role, own) in [("f", Permission.Action.manageFunctions), ("in", .manageSources), ("out", .manageSinks)] {
      let allowed = Permission.Action.allCases.filter { authorizer.allows(role, Permission($0, .publicDefault)) }
      #expect(allowed == [.probe, .scrape, .enter, own])
    }
  }

  @Test func subscriptionsCanBeReserved() {
    #expect(["one", "a.1", "ungranted"].filter { mayConsume($0, "t", "reserved") } == ["one"])
    #expect(mayConsume("one", "t", "one-s", mode: "Prefix") && !mayConsume("one", mode: "Prefix"))
    #expect(!mayConsume("one", "t", "pulsar.repl.eu"))
  }
}
