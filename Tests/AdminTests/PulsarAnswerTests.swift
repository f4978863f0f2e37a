import Access
import AdminClient
import Catalog
import Credentials
import TestSupport
import Testing

@testable import Admin

@Suite("Cluster, namespace and policy routes answer as Pulsar 4.0.8 does", .oneCore)
struct PulsarAnswerTests {
  private let namespace = "/admin/v2/namespaces/public/default"
  private let topic = "/admin/v2/persistent/public/default/t"

  private func withTopic(_ body: (AdminFixture) async throws -> Void) async throws {
    try await AdminFixture.run { api in
      #expect(await api.status("PUT", topic) == 204)
      try await body(api)
    }
  }

  private func warning(
    _ api: AdminFixture, _ method: String, _ path: String, _ body: String = "", query: [String: String] = [:]
  ) async throws -> String {
    try await api.client.send(method, path, query: query, body: Array(body.utf8)).header("Warning") ?? "none"
  }

  @Test func unsetValues() async throws {
    let quota = #"{"limit":-1,"limitSize":-1,"limitTime":-1,"policy":"producer_request_hold"}"#
    try await AdminFixture.run(configure: { $0.defaults.isAllowAutoUpdateSchema = false }) { api in
      #expect(await api.status("PUT", topic) == 204)
      for (path, expected) in [
        "\(namespace)/maxTopicsPerNamespace": "0", "\(namespace)/isAllowAutoUpdateSchema": "false",
        "\(topic)/backlogQuotaMap": "{}", "\(topic)/backlogQuotaMap?isGlobal=true": "{}",
        "\(topic)/backlogQuotaMap?applied=true": #"{"destination_storage":\#(quota),"message_age":\#(quota)}"#,
        "\(topic)/schemaValidationEnforced": "false", "\(topic)/subscriptionTypesEnabled": "[]",
        "\(topic)/dispatcherPauseOnAckStatePersistent?applied=true": "false",
        "\(topic)/entryFilters?applied=true": #"{"entryFilterNames":""}"#, "/admin/v2/clusters/us/peers": "",
      ] {
        #expect(await api.call("GET", path).text == expected, "\(path)")
      }
      #expect(await api.status("POST", "\(topic)/backlogQuota", quota) == 204)
      #expect(
        await api.call("GET", "\(topic)/backlogQuotaMap?applied=true").text == #"{"destination_storage":\#(quota)}"#)
    }
  }

  @Test func bodiesAreConverted() async throws {
    try await withTopic { api throws in
      let steps: [(path: String, body: String?, stored: String)] = [
        ("\(namespace)/messageTTL", "60.7", "60"), ("\(namespace)/messageTTL", " null\n", "0"),
        ("\(namespace)/deduplication", "1", "true"), ("\(namespace)/deduplication", "null", "false"),
        ("\(namespace)/deduplicationSnapshotInterval", "5", "5"),
        ("\(namespace)/deduplicationSnapshotInterval", nil, ""),
        ("\(namespace)/dispatcherPauseOnAckStatePersistent", nil, "true"),
        ("\(namespace)/properties", #"{"a":1,"b":true}"#, #"{"a":"1","b":"true"}"#),
        ("\(namespace)/antiAffinity", "nullable", "nullable"),
        ("\(topic)/deduplicationEnabled", "0", "false"), ("\(topic)/deduplicationEnabled", "null", ""),
        ("\(topic)/messageTTL", "5", "5"), ("\(topic)/messageTTL", nil, ""), ("\(topic)/maxProducers", "null", "0"),
      ]
      for (path, body, stored) in steps {
        #expect(await api.status("POST", path, body) == 204, "\(path)")
        #expect(await api.call("GET", path).text == stored, "\(path)")
      }
      #expect(await api.call("GET", "\(namespace)/property/a") == (200, "1"))
      #expect(await api.call("DELETE", "\(namespace)/property/b") == (200, "true"))
      for (path, body) in [
        ("messageTTL", ""), ("messageTTL", "0.5"), ("messageTTL", "1e999"), ("deduplication", "1.5"),
        ("retention", "null"), ("residencyDeny", "null"), ("publishRate", "nullx"),
      ] {
        #expect(await api.status("POST", "\(namespace)/\(path)", body) == 400, "\(path) \(body)")
      }
      let mixed = #"{"encryption_required":1,"offload_policies":{"a":1,"b":2.5,"c":"3"}}"#
      #expect(await api.status("PUT", "\(namespace)2", mixed) == 204)
      #expect(await api.call("GET", "\(namespace)2/offloadPolicies").text == #"{"a":1,"b":2.5,"c":"3"}"#)
    }
  }

  @Test func offloadThresholdsBelongToTheOffloadPolicy() async throws {
    try await withTopic { api throws in
      #expect(await api.status("PUT", "\(namespace)/offloadThreshold", "100") == 204)
      #expect(
        await api.call("GET", "\(namespace)/offloadPolicies").text == #"{"managedLedgerOffloadThresholdInBytes":100}"#)
      #expect(await api.status("DELETE", "\(namespace)/removeOffloadPolicies") == 204)
      #expect(await api.call("GET", "\(namespace)/offloadThreshold").text == "-1")
    }
  }

  @Test func callsThatPulsarRefusesGetAWarning() async throws {
    try await withTopic { api throws in
      let retention = #"{"retentionTimeInMinutes":1,"retentionSizeInMB":1}"#
      for base in [topic, namespace] {
        #expect(try await warning(api, "POST", "\(base)/retention", retention) == "none")
        for (size, expected) in [(-5, "none"), (1_048_575, "none"), (1_048_576, "retention of 1 MB")] {
          let quota = #"{"limitSize":\#(size),"policy":"producer_exception"}"#
          #expect(try await warning(api, "POST", "\(base)/backlogQuota", quota).contains(expected))
        }
        #expect(try await warning(api, "POST", "\(base)/retention", retention).contains("retention of 1 MB"))
      }
      #expect(try await warning(api, "PUT", "\(namespace)/0x00000000_0x00000005/unload").contains("not a bundle"))
      #expect(try await warning(api, "PUT", "\(namespace)/0x00000000_0x40000000/unload") == "none")
      for path in [namespace, "/admin/v2/tenants/public"] {
        #expect(try await warning(api, "DELETE", path, query: ["force": "true"]).contains("by force"))
      }
    }
  }

  @Test func optionsAndMissingFeatures() async throws {
    try await withTopic { api throws in
      #expect(try await api.client.send("OPTIONS", "/admin/v2/clusters").header("Allow") == "GET, HEAD, OPTIONS")
      #expect(await api.status("OPTIONS", "/admin/v2/nothing") == 404)
      for (path, status, feature) in [
        ("/admin/v3/transactions/coordinators", 503, "transactionCoordinatorEnabled=true"),
        ("/admin/v3/transactions/transactionBufferInternalStats/public/default/t", 404, "Snapshot for the topic"),
        ("/admin/v3/packages/function/public/default", 503, "Package Management"), ("/admin/clusters", 404, "V1"),
        ("/admin/v2/broker-stats/mbeans", 501, "JVM"), ("\(namespace)/scanOffloadedLedgers", 501, "tiered storage"),
      ] {
        let answer = await api.call("GET", path)
        #expect(answer.status == status && answer.text.contains(feature), "\(path)")
      }
    }
  }

  @Test func deletingABundleKeepsItsTopics() async throws {
    try await withTopic { api throws in
      let (one, topics) = ("/admin/v2/namespaces/public/one", "/admin/v2/persistent/public/one")
      #expect(await api.status("PUT", "\(one)?bundles=1") == 204)
      #expect(await api.status("DELETE", "\(one)/0x00000000_0xffffffff") == 204)
      #expect(await api.status("PUT", "\(topics)/t") == 204)
      #expect(await api.status("DELETE", "\(one)/0x00000000_0xffffffff") == 409)
      #expect(await api.status("DELETE", "\(one)/0x00000000_0x00000005") == 412)
      #expect(await api.status("DELETE", "\(one)/0x00000000_0xffffffff?force=true") == 204)
      #expect(api.broker.calls.last == "unload persistent://public/one/t")
      #expect(await api.call("GET", topics).text == #"["persistent://public/one/t"]"#)
      for method in ["GET", "DELETE"] { #expect(await api.status(method, "\(one)/retension") == 404) }
      #expect(await api.status("DELETE", "\(one)/?force=true") == 204)
    }
  }

  @Test func resourceGroups() async throws {
    try await withTopic { api throws in
      let group = "/admin/v2/resourcegroups/g"
      #expect(try await warning(api, "PUT", group, #"{"publishRateInMsgs":3}"#).contains("without effect"))
      #expect(await api.status("PUT", group, #"{"dispatchRateInMsgs":4}"#) == 204)
      #expect(
        await api.call("GET", group).text
          == #"{"dispatchRateInBytes":-1,"dispatchRateInMsgs":4,"publishRateInBytes":-1,"publishRateInMsgs":3}"#)
      #expect(await api.status("PUT", "\(group)%2Fx", "{}") == 412)
      #expect(await api.call("GET", "/admin/v2/resourcegroups").text == #"["g"]"#)
      #expect(await api.status("POST", "\(namespace)/resourcegroup/g") == 204)
      #expect(await api.call("GET", "\(namespace)/resourcegroup").text == "g")
      #expect(await api.status("DELETE", group) == 412)
      #expect(await api.status("DELETE", "\(namespace)/resourcegroup") == 204)
      for status in [204, 404] { #expect(await api.status("DELETE", group) == status) }
    }
  }

  @Test func resourceQuotas() async throws {
    try await withTopic { api throws in
      let base = "/admin/v2/resource-quotas"
      let bundle = "\(base)/public/default/0x00000000_0x40000000"
      #expect(await api.call("GET", bundle).text.contains(#""msgRateIn":40,"#))
      #expect(try await warning(api, "POST", base, #"{"msgRateIn":2}"#).contains("without effect"))
      #expect(await api.status("POST", bundle, #"{"msgRateIn":3}"#) == 204)
      #expect(await api.call("GET", bundle).text.contains(#""dynamic":true,"memory":0,"msgRateIn":3,"#))
      for status in [204, 404] { #expect(await api.status("DELETE", bundle) == status) }
      #expect(await api.status("GET", "\(base)/public/default/0x00000000_0x00000005") == 412)
      #expect(await api.status("POST", bundle, "{}") == 204)
      #expect(await api.status("DELETE", "\(namespace)?force=true") == 204)
      #expect(await api.status("PUT", namespace) == 204)
      #expect(await api.call("GET", bundle).text.contains(#""msgRateIn":2,"#))
    }
  }

  @Test func routesWithoutATenantInThePathNeedItsAdmin() async throws {
    let secret = [UInt8](repeating: 7, count: 32)
    var access = AccessConfiguration()
    (access.authenticates, access.authorizes, access.providers) = (true, true, ["token"])
    access.secretKeys = Base64.encode(secret)
    try await AdminFixture.run(configure: { try $0.doorkeeper.use(Authenticator(access)) }) { api in
      func caller(_ role: String) throws -> AdminFixture {
        let token = try Token.make(["sub": .string(role)], key: TokenKey(.secret, secret))
        var caller = api
        caller.client = try AdminClient(
          url: api.client.url, as: AdminIdentity(ClientCredential(plugin: "token", parameters: token)),
          timeout: .seconds(30))
        return caller
      }
      func change(_ caller: AdminFixture, _ verb: String, _ topics: String...) async -> Int {
        let items = topics.map { #"{"topic":"\#($0)","role":"r","actions":["produce"]}"# }.joined(separator: ",")
        return await caller.status("POST", "/admin/v2/namespaces/\(verb)PermissionsOnTopics", "[\(items)]")
      }
      try await api.policies.updateTenant("public", TenantInfo(adminRoles: ["owner"], allowedClusters: ["us"]))
      try await api.policies.createTenant("other", TenantInfo(adminRoles: ["other"], allowedClusters: ["us"]))
      let (owner, other) = try (caller("owner"), caller("other"))
      for path in [topic, "\(topic)2", "\(namespace)2"] { #expect(await owner.status("PUT", path) == 204) }
      for verb in ["grant", "revoke"] {
        #expect(await change(other, verb, "t") == 403)
        #expect(await change(other, verb, "other/n/t", "t") == 400)
      }
      #expect(await change(owner, "grant", "t", "missing") == 404)
      #expect(await owner.call("GET", "\(topic)/permissions").text == "{}")
      #expect(await change(owner, "grant", "t", "t2") == 204)
      #expect(await change(owner, "revoke", "t", "t") == 204)
      #expect(await owner.call("GET", "\(topic)/permissions").text == "{}")
      #expect(await owner.call("GET", "\(topic)2/permissions").text == #"{"r":["produce"]}"#)

      #expect(await owner.status("POST", "\(namespace)/antiAffinity", "g") == 204)
      for path in ["/admin/v2/namespaces/us/antiAffinity/g?tenant=", "/admin/namespaces/us/antiAffinity/g?property="] {
        #expect(await owner.call("GET", path + "public").text == #"["public/default"]"#)
        #expect(await other.status("GET", path + "public") == 403)
        #expect(await other.call("GET", path + "other").text == "[]")
      }
    }
  }
}
