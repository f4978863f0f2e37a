import Catalog
import HTTP

extension AdminServices {
  /// The answer to who has set a policy: nothing, or that it has no effect.
  func stored(_ policy: PolicyFacts) -> AdminResponse {
    stored(lacking: policy.missing.map { [$0] } ?? [])
  }

  /// The answer to a change, with one `Warning` header for each missing feature that it requests.
  func stored(lacking features: [MissingFeature], warning: String? = nil) -> AdminResponse {
    var answer: AdminResponse = .noContent(warning: warning)
    for feature in features where feature != .authorization || !configuration.doorkeeper.settings.authorizes {
      answer.headers.append(("Warning", HTTPFieldText.warning("Stored without effect: \(feature.rawValue)")))
    }
    return answer
  }

  func storedDelayedDelivery(_ request: AdminRequest) -> AdminResponse {
    // A body without a policy removes it.
    let delay: DelayedDeliveryPolicies? = try? request.json(DelayedDeliveryPolicies.self, "delayedDelivery")
    return stored(lacking: MissingFeature.requested(by: delay))
  }

  /// The same for a grant of actions, or to roles.
  func granted(_ names: [String]) -> AdminResponse {
    var answer = stored(PolicyTable.shared.permissions.facts)
    answer.audited = names.joined(separator: ",")
    return answer
  }
}
