import Access
import AdminClient
import Catalog
import Credentials
import TestSupport
import Testing

@testable import Admin

@Suite("What a tenant admin can do", .oneCore)
struct TenantAdminTests {
  private let namespace = "/admin/v2/namespaces/public/default"
  private let topic = "/admin/v2/persistent/public/default/t"

  private func withCallers(_ body: (_ owner: AdminFixture, _ root: AdminFixture) async throws -> Void) async throws {
    let secret = [UInt8](repeating: 7, count: 32)
    var access = AccessConfiguration()
    (access.authenticates, access.authorizes, access.providers) = (true, true, ["token"])
    access.secretKeys = Base64.encode(secret)
    access.superUsers = ["root"]
    try await AdminFixture.run(configure: {
      try $0.doorkeeper.use(Authenticator(access))
      $0.maximumBodySize = 2 << 20
    }) { api in
      func caller(_ role: String) throws -> AdminFixture {
        let token = try Token.make(["sub": .string(role)], key: TokenKey(.secret, secret))
        var caller = api
        caller.client = try AdminClient(
          url: api.client.url, as: AdminIdentity(ClientCredential(plugin: "token", parameters: token)),
          timeout: .seconds(120))
        return caller
      }
      try await api.policies.updateTenant("public", TenantInfo(adminRoles: ["owner"], allowedClusters: ["us"]))
      let owner = try caller("owner")
      let root = try caller("root")
      #expect(await owner.status("PUT", topic) == 204)
      try await body(owner, root)
      owner.client.close()
      root.client.close()
    }
  }

  private func offload(port: Int?, secret: String?) -> String {
    var fields = [#""managedLedgerOffloadDriver":"aws-s3","managedLedgerOffloadBucket":"b""#]
    if let port { fields.append(#""managedLedgerOffloadServiceEndpoint":"http://127.0.0.1:\#(port)""#) }
    if let secret {
      fields.append(#""s3ManagedLedgerOffloadCredentialId":"id","s3ManagedLedgerOffloadCredentialSecret":"\#(secret)""#)
    }
    return "{" + fields.joined(separator: ",") + "}"
  }

  @Test func aHiddenKeyStaysWithItsEndpoint() async throws {
    try await withCallers { owner, root in
      for path in ["\(topic)/offloadPolicies", "\(namespace)/offloadPolicies"] {
        #expect(await root.status("POST", path, offload(port: 1, secret: "hush")) == 204)
        #expect(await owner.status("POST", path, offload(port: 1, secret: "***")) == 204)
        #expect(await owner.status("POST", path, offload(port: 2, secret: "***")) == 403)
        #expect(await owner.status("POST", path, offload(port: 2, secret: "own")) == 204)
      }
      // The topic's key is used with the endpoint of the namespace.
      #expect(await root.status("POST", "\(topic)/offloadPolicies", offload(port: nil, secret: "hush")) == 204)
      #expect(await owner.status("POST", "\(namespace)/offloadPolicies", offload(port: 2, secret: nil)) == 204)
      #expect(await owner.status("POST", "\(namespace)/offloadPolicies", offload(port: 3, secret: nil)) == 403)
      #expect(await root.status("POST", "\(namespace)/offloadPolicies", offload(port: 3, secret: nil)) == 204)
    }
  }

  @Test func aSuperusersPolicyIsNeitherSetNorDropped() async throws {
    try await withCallers { owner, root in
      let other = "\(namespace)2"
      let delay = #"{"tickTime":1000,"active":false}"#
      for body in [
        #"{"delayed_delivery_policies":\#(delay)}"#, #"{"replicationBandwidth":{"bytesPerSecond":5000}}"#,
        #"{"protection":{"keepSeconds":60}}"#,
        #"{"replicationWeight":4}"#, #"{"relay":{"links":{"us":["eu"],"eu":["us"]}}}"#,
      ] {
        #expect(await owner.status("PUT", other, body) == 403, "\(body)")
        #expect(await root.status("PUT", other, body) == 204, "\(body)")
        #expect(await owner.status("DELETE", other) == 403, "\(body)")
        #expect(await root.status("DELETE", other) == 204, "\(body)")
      }
      #expect(await owner.status("PUT", other) == 204)
      #expect(await owner.status("DELETE", other) == 204)

      #expect(await owner.status("POST", "\(topic)/delayedDelivery", delay) == 204)
      #expect(await root.status("POST", "\(namespace)/delayedDelivery", delay) == 204)
      #expect(await owner.status("POST", "\(topic)/delayedDelivery", #"{"tickTime":1000,"active":true}"#) == 403)
    }
  }

  @Test func aStandbyStaysAStandby() async throws {
    try await withCallers { owner, root in
      var home = NamespaceHome()
      home.epoch = 1
      home.region = "eu"
      try await owner.policies.updateNamespace(.publicDefault) {
        $0.replicationClusters = ["us", "eu"]
        $0.home = home
      }
      #expect(await owner.status("DELETE", "\(namespace)?force=true") == 403)
      #expect(await owner.status("POST", "\(namespace)/replication", #"["us"]"#) == 403)
      #expect(await root.status("POST", "\(namespace)/replication", #"["us"]"#) == 204)
    }
  }

  @Test func offloadRoutesShowTheValuesInForce() async throws {
    try await withCallers { owner, _ in
      #expect(await owner.status("GET", "\(topic)/offloadPolicies?applied=true") == 204)
      #expect(await owner.status("PUT", "\(namespace)/offloadThreshold", "100") == 204)
      #expect(await owner.status("PUT", "\(namespace)/offloadDeletionLagMs", "5") == 204)
      let policy =
        #"{"managedLedgerOffloadThresholdInBytes":200,"managedLedgerOffloadedReadPriority":"bookkeeper-first"}"#
      #expect(await owner.status("POST", "\(namespace)/offloadPolicies", policy) == 204)
      #expect(await owner.call("GET", "\(namespace)/offloadThreshold").text == "200")
      let own = #"{"managedLedgerOffloadThresholdInSeconds":7}"#
      #expect(await owner.status("POST", "\(topic)/offloadPolicies", own) == 204)
      let applied = await owner.call("GET", "\(topic)/offloadPolicies?applied=true").text
      for part in [#"LagInMillis":5"#, #"InBytes":200"#, #"InSeconds":7"#, #"Priority":"BOOKKEEPER_FIRST""#] {
        #expect(applied.contains(part), "\(applied)")
      }
    }
  }

  @Test func anInheritedGrantIsNotReportedAsRevoked() async throws {
    try await withCallers { owner, _ in
      #expect(await owner.status("POST", "\(namespace)/permissions/wide", #"["produce"]"#) == 204)
      #expect(await owner.status("POST", "\(topic)/permissions/own", #"["produce"]"#) == 204)
      let items = #"[{"topic":"t","role":"wide"},{"topic":"t","role":"own"}]"#
      #expect(await owner.status("POST", "/admin/v2/namespaces/revokePermissionsOnTopics", items) == 412)
      #expect(await owner.call("GET", "\(topic)/permissions").text == #"{"wide":["produce"]}"#)
      #expect(await owner.status("DELETE", "\(topic)/permissions/wide") == 412)
    }
  }

  @Test func whatIsTooLargeIsTheCallersMistake() async throws {
    try await withCallers { owner, _ in
      let note = #"{"note":"\#(String(repeating: "x", count: 70_000))"}"#
      for base in [namespace, topic] { #expect(await owner.status("POST", "\(base)/offloadPolicies", note) == 412) }
      let answer = await owner.call("POST", "\(namespace)/antiAffinity", String(repeating: "x", count: 1_400_000))
      #expect(answer.status == 412 && answer.text.contains("antiAffinityGroup"))
    }
  }
}
