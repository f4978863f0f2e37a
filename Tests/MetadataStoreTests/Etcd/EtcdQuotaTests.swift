import Bytes
import Telemetry
import TestSupport
import Testing

@testable import MetadataStore

@Suite("etcd's quota", .oneCore) struct EtcdQuotaTests {
  @Test("is told when 70 % are used, and every hour") func news() {
    var quota = EtcdQuota()
    let start = ContinuousClock.now
    func isNews(_ bytes: Int64, _ minutes: Int) -> Bool {
      quota.isNews(MetadataFill(bytes: bytes, quota: 100), start + .seconds(60 * minutes))
    }
    #expect(
      [isNews(69, 0), isNews(70, 1), isNews(80, 2), isNews(80, 61), isNews(80, 62)] == [
        false, true, false, true, false,
      ])
    #expect([isNews(10, 63), isNews(71, 64)] == [false, true])
  }

  @Test("is in the metrics of a member") func metrics() {
    let text = """
      # TYPE etcd_mvcc_db_total_size_in_bytes gauge
      etcd_mvcc_db_total_size_in_bytes 1.5e+06
      etcd_mvcc_db_total_size_in_use_in_bytes 7
      etcd_server_quota_backend_bytes 2.147483648e+09
      """
    #expect(EtcdQuota.fill(metrics: ByteBuffer(string: text)) == MetadataFill(bytes: 1_500_000, quota: 2 << 30))
    #expect(EtcdQuota.fill(metrics: ByteBuffer(string: "etcd_server_quota_backend_bytes NaN\nx")) == nil)
  }

  @Test("is looked at", .enabled(if: EtcdServer.program != nil, "etcd is not installed")) func server() async throws {
    try await EtcdServer.with(flags: ["--quota-backend-bytes=16777216"]) { server in
      var configuration = EtcdConfiguration(endpoints: [.init(host: "127.0.0.1", port: server.port)])
      configuration.quotaInterval = .milliseconds(20)
      let store = try await EtcdStore.open(
        configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      await eventually { store.fill?.quota == 16 << 20 && (store.fill?.bytes ?? 0) > 0 }
      try await store.close()
    }
  }
}
