import Catalog
import Election
import Failover

/// A mandate with any contents. Only an elector writes real ones.
package struct MandateSketch: Encodable, Sendable {
  package struct Takeover: Encodable, Sendable {
    package var from = "us"
    package var abandoned: Int
    package var cause: ElectionCause

    package init(abandoned: Int = 0, cause: ElectionCause = .silence) {
      (self.abandoned, self.cause) = (abandoned, cause)
    }
  }

  package static let pair = ElectionPolicy(regions: ["us", "eu"], witness: "w")
  package static let trio = ElectionPolicy(regions: ["us", "eu", "ap"], witness: nil)
  package static let activeInUS = NamespaceHome().activating("us", at: address("us"), nowMs: 1)

  package var version = ["term": 6, "revision": 0]
  package var holder: String
  package var eligible = ["us", "eu"]
  package var policy: ElectionPolicy
  package var home: NamespaceHome
  package var needsLease: Bool
  package var takeover: Takeover?
  package var successor: [String: String]?
  package var damping = NamespaceMandate(holder: "us", policy: pair, home: activeInUS).damping

  package init(
    holder: String = "us", policy: ElectionPolicy = pair, home: NamespaceHome = activeInUS, needsLease: Bool = true,
    takeover: Takeover? = nil
  ) {
    (self.holder, self.policy, self.home) = (holder, policy, home)
    (self.needsLease, self.takeover) = (needsLease, takeover)
  }

  package static func address(_ region: String) -> BrokerAddress {
    BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://\(region):6650"))
  }

  /// `eu` has been elected, and has not finished.
  package static func won(_ policy: ElectionPolicy = pair, _ takeover: Takeover = Takeover()) -> MandateSketch {
    MandateSketch(holder: "eu", policy: policy, takeover: takeover)
  }

  package func vote() throws -> NamespaceVote {
    struct Vote: Encodable {
      let promised: Int?
      let mandate: MandateSketch
    }
    let json = try PolicyJSON.encode(Vote(promised: version["term"], mandate: self))
    return try PolicyJSON.decode(NamespaceVote.self, from: json, what: "vote")
  }
}
