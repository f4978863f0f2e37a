import Catalog
import Election
import Failover

/// A mandate with any contents. Only an elector writes real ones.
struct MandateSketch: Encodable {
  struct Takeover: Encodable {
    var from = "us"
    var abandoned = 0
    var cause = ElectionCause.silence
  }

  static let pair = ElectionPolicy(regions: ["us", "eu"], witness: "w")
  static let trio = ElectionPolicy(regions: ["us", "eu", "ap"], witness: nil)
  static let activeInUS = NamespaceHome().activating("us", at: address("us"), nowMs: 1)

  var version = ["term": 6, "revision": 0]
  var holder = "us"
  var eligible = ["us", "eu"]
  var policy = pair
  var home = activeInUS
  var needsLease = true
  var takeover: Takeover?
  var successor: [String: String]?
  var damping = NamespaceMandate(holder: "us", policy: pair, home: activeInUS).damping

  static func address(_ region: String) -> BrokerAddress {
    BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://\(region):6650"))
  }

  /// `eu` has been elected, and has not finished.
  static func won(_ policy: ElectionPolicy = pair, _ takeover: Takeover = Takeover()) -> MandateSketch {
    MandateSketch(holder: "eu", policy: policy, takeover: takeover)
  }

  func vote() throws -> NamespaceVote {
    struct Vote: Encodable {
      let promised: Int?
      let mandate: MandateSketch
    }
    let json = try PolicyJSON.encode(Vote(promised: version["term"], mandate: self))
    return try PolicyJSON.decode(NamespaceVote.self, from: json, what: "vote")
  }
}
