import TestSupport
import Testing

@testable import Admin

@Suite("What a broker says of itself", .oneCore)
struct BrokerRoutesTests {
  @Test("Its metadata store and its settings")
  func configuration() async throws {
    try await AdminFixture.run(configure: {
      $0.metadataStoreURL = "etcd://10.0.0.1:2379"
      $0.runtimeConfiguration = { ["clusterName": "us"] }
    }) { api in
      let answer = try await api.client.get(
        "/admin/v2/brokers/internal-configuration", as: [String: String].self)
      #expect(answer["metadataStoreUrl"] == "etcd://10.0.0.1:2379")
      #expect(answer["bookkeeperMetadataServiceUri"] == "etcd://10.0.0.1:2379")
      #expect(await api.call("GET", "/admin/v2/brokers/configuration/runtime") == (200, #"{"clusterName":"us"}"#))
    }
  }

  @Test("A check of backlog quotas that is asked for is made")
  func quotaCheck() async throws {
    try await AdminFixture.run { api in
      #expect(await api.call("GET", "/admin/v2/brokers/backlog-quota-check") == (204, ""))
      #expect(api.broker.calls == ["check quotas"])
    }
  }
}
