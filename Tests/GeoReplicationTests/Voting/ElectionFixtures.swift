import Catalog
import Election

extension NamespaceMandate {
  /// The first mandate of us and eu, with ap as their witness.
  static func first(
    holder: String = "us", mode: ElectionPolicy.Mode = .enforcing, regions: [String] = ["us", "eu"], after: Term = 0
  ) -> NamespaceMandate {
    var home = NamespaceHome()
    (home.epoch, home.region) = (1, holder)
    home.address = BrokerAddress(
      serviceURL: "pulsar://127.0.0.1:6650", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
    let policy = ElectionPolicy(regions: regions, witness: "ap", mode: mode)
    return NamespaceMandate(holder: holder, policy: policy, home: home, after: after)
  }
}
