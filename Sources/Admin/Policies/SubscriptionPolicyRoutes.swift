import Bytes
import Catalog

/// The topic policies about subscriptions whose routes differ from those of the policy table.
struct SubscriptionPolicyRoutes {
  let services: AdminServices
  let domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let topic: String = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"
    let rate: String = "\(topic)/:subscription/dispatchRate"
    routes.get(rate, needs: .administer) { try .optional(await dispatchRate($0)) }
    routes.set(rate, needs: .administer) { request in
      try await setDispatchRate(request.isBodyEmpty ? nil : request.json(DispatchRate.self, "dispatch rate"), request)
    }
    routes.delete(rate, needs: .administer) { try await setDispatchRate(nil, $0) }

    let expiration: String = "subscriptionExpirationTime"
    routes.set("\(topic)/\(expiration)", needs: .administer) { request in
      let minutes: Int? =
        try request.queryNumber(expiration) ?? (request.isBodyEmpty ? nil : request.json(Int.self, expiration))
      return try await update(expiration, request) { $0.subscriptionExpirationTimeMinutes = minutes }
    }
  }

  private func dispatchRate(_ request: AdminRequest) async throws -> DispatchRate? {
    let name: String = try request.parameter("subscription")
    let namespace: NamespacePolicies = try await services.policies.policies(for: request.namespace)
    let record: TopicPolicyRecord = try await services.policies.topicPolicies(for: request.topic(domain))
    guard try request.flag("applied") else {
      return try (request.flag("isGlobal") ? record.global : record.local).dispatchRateBySubscription?[name]
    }
    let applied: AppliedPolicies = AppliedPolicies(
      topic: record.effective, namespace: namespace, defaults: services.configuration.defaults,
      cluster: services.localCluster)
    return applied.dispatchRateBySubscription[name] ?? applied.subscriptionDispatchRate
  }

  private func setDispatchRate(_ rate: DispatchRate?, _ request: AdminRequest) async throws -> AdminResponse {
    let name: String = try request.parameter("subscription")
    try TextLimits.check(name, "subscription name")
    return try await update("dispatchRateBySubscription", request) { policies in
      var rates: NameMap<DispatchRate> = policies.dispatchRateBySubscription ?? [:]
      rates[name] = rate
      policies.dispatchRateBySubscription = rates.isEmpty ? nil : rates
    }
  }

  private func update(_ key: String, _ request: AdminRequest, _ change: (inout TopicPolicies) -> Void) async throws
    -> AdminResponse
  {
    try await services.policies.updateTopicPolicies(
      request.wholeTopic(domain), isGlobal: request.flag("isGlobal"), request.edit(of: .policy(key)), change)
    let isIgnored: Bool = domain == .nonPersistent && request.method != "DELETE"
    return .noContent(warning: isIgnored ? "Stored without effect: \(key) applies only to persistent topics" : nil)
  }
}
