import TestSupport
import Access
import Testing

@Suite(.oneCore) struct RoutePermissionTests {
  private struct OnlyProbes: Authorizer {
    func allows(_ principal: Principal, _ permission: Permission) -> Bool { permission.action == .probe }
  }

  @Test func eachCallNamesWhatItNeeds() async throws {
    try await AdminFixture.run(configure: { $0.authorizer = OnlyProbes() }) { api in
      for (method, path, needed) in [
        ("GET", "/metrics", "observe this region"), ("DELETE", "/admin/v2/tenants/public", "operate public"),
        ("POST", "/admin/v2/namespaces/a/b/retention", "administer a/b"),
        ("POST", "/admin/v2/persistent/a/b/t/subscription/s/skip_all", "consume from a/b/t/s"),
      ] {
        let answer = await api.call(method, path)
        #expect(answer.status == 403 && answer.text.contains("may not \(needed)"))
      }
      #expect(await api.status("GET", "/admin/v2/brokers/ready") == 200)
    }
  }
}
