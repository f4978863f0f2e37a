import TestSupport
@testable import Catalog
import Foundation
import Testing

@testable import Admin

@Suite("Policies that have no effect say so", .oneCore)
struct PolicyEffectTests {
  @Test("Whoever sets one is told what is missing")
  func warning() async throws {
    try await AdminFixture.run { api in
      let namespace = "/admin/v2/namespaces/public/default"
      let topic = "/admin/v2/persistent/public/default/t"
      #expect(await api.status("PUT", topic) == 204)
      let cases: [(path: String, body: String, missing: String?)] = [
        ("\(namespace)/resourcegroup", "\"g\"", "resource groups are not supported"),
        ("\(topic)/compactionThreshold", "7", nil),
        ("\(namespace)/permissions/role", #"["produce"]"#, "authorizationEnabled is not set"),
        ("\(namespace)/messageTTL", "7", nil), ("\(topic)/messageTTL", "7", nil),
      ]
      for (path, body, missing) in cases {
        let answer = try await api.client.send("POST", path, body: Array(body.utf8))
        #expect(answer.status == 204)
        #expect(answer.header("Warning") == missing.map { "299 - \"Stored without effect: \($0)\"" }, "\(path)")
      }
    }
  }

  @Test("Every ignored policy has a route that can send the warning")
  func routes() {
    let ignored = PolicyTable.all.map(\.facts).filter { $0.missing != nil }
    let names = Set(ignored.compactMap { $0.namespace?.path ?? $0.topic?.key })
    let endpoints = NamespacePolicyEndpoint.all.map(\.path) + TopicPolicyEndpoint.all.map(\.path)
    #expect(names.subtracting(endpoints) == ["permissions"])
  }

  @Test("Metrics have the properties that a namespace names as labels")
  func labels() async throws {
    try await AdminFixture.run { api in
      let topic = try TopicName("persistent://public/default/t")
      try await api.policies.updateTopicPolicies(topic) { $0.properties = ["team-name": "blue", "topic": "x"] }
      #expect(TopicPropertyLabels.of(topic, api.policies) == [])
      try await api.policies.updateNamespace(topic.namespace) {
        $0.allowedTopicPropertyKeysForMetrics = ["team-name", "topic", "other"]
      }
      #expect(TopicPropertyLabels.of(topic, api.policies) == [.init("team_name", "blue")])
      #expect(TopicPropertyLabels.name(of: "1é") == "_1__")
    }
  }
}
