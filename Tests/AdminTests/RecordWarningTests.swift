import AdminClient
import EventLoops
import TestSupport
import Testing

@testable import Admin

@Suite(.oneCore) struct RecordWarningTests {
  @Test func ignoredFieldsAreNamedUnlessTheyHaveTheirDefaults() async throws {
    let rate = #"{"us":{"dispatchThrottlingRateInMsg":5}}"#
    let cases: [(method: String, path: String, body: String, words: [String])] = [
      ("PUT", "namespaces/public/a", #"{"clusterDispatchRate":\#(rate),"topicDispatchRate":\#(rate)}"#, []),
      (
        "PUT", "namespaces/public/b", #"{"clusterDispatchRate":\#(rate),"latency_stats_sample_rate":{"us":1}}"#,
        ["clusterDispatchRate", "latency_stats_sample_rate"]
      ),
      ("PUT", "namespaces/public/c", #"{"auth_policies":{"namespace_auth":{}},"subscription_auth_mode":"None"}"#, []),
      ("POST", "namespaces/public/a/delayedDelivery", #"{"active":true,"tickTime":1000}"#, []),
      ("POST", "namespaces/public/a/delayedDelivery", #"{"active":true,"tickTime":5}"#, ["tickTime"]),
      (
        "PUT", "clusters/far", #"{"brokerClientSslFactoryPlugin":"a.DefaultPulsarSslFactory","peerClusterNames":[]}"#,
        []
      ),
      (
        "POST", "clusters/far", #"{"brokerClientTlsTrustStore":"a.jks","brokerClientSslFactoryPlugin":"a.B"}"#,
        ["key stores", "brokerClientSslFactoryPlugin"]
      ),
      ("POST", "clusters/far", #"{"brokerClientTlsFactoryClassName":"default"}"#, []),
      ("POST", "clusters/far", #"{"brokerClientTlsFactoryClassName":"a.B"}"#, ["brokerClientTlsFactoryClassName"]),
      ("POST", "clusters/far/peers", #"["us"]"#, ["peerClusterNames"]),
    ]
    try await AdminFixture.run { api in
      for (method, path, body, words) in cases {
        let answer = try await api.client.send(method, "/admin/v2/" + path, body: Array(body.utf8))
        let warnings = answer.headers.filter { $0.name.lowercased() == "warning" }.map(\.value)
        #expect(warnings.count == words.count, "\(body): \(warnings)")
        for (warning, word) in zip(warnings, words) { #expect(warning.contains(word)) }
      }
    }
  }

  @Test func theLogIsRateLimited() {
    var throttle = WarningThrottle()
    let now = NIODeadline.now()
    let first = ["a", "a", "b"].map { throttle.admit($0, now: now) }
    #expect(first == [0, nil, 1])
    let flood = (0..<100).compactMap { throttle.admit("\($0)", now: now + .seconds(59)) }
    #expect(flood.count == WarningThrottle.perMinute - 2)
    let later = throttle.admit("a", now: now + .seconds(60))
    #expect(later == 100 - flood.count)
  }
}
