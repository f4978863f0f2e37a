import Access
import Catalog
import JSONCoding

/// Checks changes of offload policies.
extension AdminServices {
  /// The offload settings that apply in a namespace, or to one of its topics.
  func offloadPolicy(in namespace: NamespaceName, topic: TopicName? = nil) async throws -> OffloadPolicy {
    var own: TopicPolicies?
    if let topic { own = try await policies.topicPolicies(for: topic).effective }
    return OffloadPolicy(topic: own, namespace: try await policies.policies(for: namespace), broker: offloadDefaults)
  }

  var offloadDefaults: OffloadFields { sources.offload?.defaults ?? OffloadFields() }

  /// The policy to store for a request that sets a namespace's. Throws if the caller may not set it.
  func authorizedNamespaceOffloadPolicy(_ request: AdminRequest) async throws -> JSONValue {
    let namespace: NamespaceName = try request.namespace
    let stored: JSONValue? = try await policies.policies(for: namespace).offloadPolicies
    let policy: JSONValue = try restoringSecrets(of: stored, over: OffloadFields(), request)
    if let topic = policies.topicWithRedirectedKey(
      in: namespace, by: OffloadFields(policy), insteadOf: OffloadFields(stored), broker: offloadDefaults)
    {
      try requireSuperuser(
        request, to: "change the driver or endpoint that the key of \(topic) is used with; set them on that topic first"
      )
    }
    try await authorizeMove(to: OffloadPolicy(namespace: OffloadFields(policy), broker: offloadDefaults), request)
    try await authorize(offload: policy, request)
    return policy
  }

  /// The policy to store for a request that sets a topic's. Throws if the caller may not set it.
  func authorizedOffloadPolicy(of topic: TopicName, _ request: AdminRequest) async throws -> JSONValue {
    let record: TopicPolicyRecord = try await policies.topicPolicies(for: topic)
    let stored: JSONValue? = try (request.flag("isGlobal") ? record.global : record.local).offloadPolicies
    let namespace: NamespacePolicies = try await policies.policies(for: topic.namespace)
    let policy: JSONValue = try restoringSecrets(of: stored, over: OffloadFields(namespace), request)
    let new = OffloadPolicy(topic: OffloadFields(policy), namespace: OffloadFields(namespace), broker: offloadDefaults)
    try await authorizeMove(of: topic, to: new, request)
    try await authorize(offload: policy, over: OffloadFields(namespace), request)
    return policy
  }

  /// A tenant admin could otherwise move the only copy of protected messages to a bucket of its own, and delete it there.
  private func authorizeMove(of topic: TopicName? = nil, to new: OffloadPolicy, _ request: AdminRequest) async throws {
    let namespace: NamespaceName = try request.namespace
    guard try await policies.isProtected(namespace) else { return }
    let present: OffloadPolicy = try await offloadPolicy(in: namespace, topic: topic)
    if let place = try? new.target().place, place == (try? present.target().place) { return }
    try requireSuperuser(request, to: "change where the protected namespace \(namespace) is offloaded to")
  }

  /// The request's policy, with the stored secret in place of each `***`.
  private func restoringSecrets(of stored: JSONValue?, over inherited: OffloadFields, _ request: AdminRequest) throws
    -> JSONValue
  {
    func server(_ policy: JSONValue?) -> OffloadPolicy.Server {
      OffloadPolicy(topic: OffloadFields(policy), namespace: inherited, broker: offloadDefaults).server
    }
    let sent: JSONValue = try request.value(JSONValue.self, "offloadPolicies")
    let policy: JSONValue = sent.keepingSecrets(of: stored)
    if policy != sent, server(policy) != server(stored) {
      try requireSuperuser(request, to: "use a hidden secret with another driver or endpoint; send the secret itself")
    }
    return policy
  }

  /// Refuses a new policy that only a superuser may set, unless the caller is one. A superuser approves only a place that
  /// the new policy itself specifies, never one that it inherits from a tenant's policy.
  /// - Parameter inherited: the namespace's settings, if the policy is a topic's.
  func authorize(offload policy: JSONValue, over inherited: OffloadFields = .init(), _ request: AdminRequest)
    async throws
  {
    guard let authority = sources.offload else { return }
    let (fields, namespace): (OffloadFields, NamespaceName) = (OffloadFields(policy), try request.namespace)
    // An incomplete policy is stored and reported. Each offload checks the place again.
    guard let target = try? OffloadPolicy(topic: fields, namespace: inherited, broker: authority.defaults).target(),
      target.needsSuperuser
    else { return }
    do {
      try configuration.doorkeeper.require(Permission(.operate), of: request.principal, by: policies)
    } catch {
      if try await authority.allows(target, in: namespace) { return }
      let action: String = target.place.driver == .filesystem ? "offload" : "use the broker's credentials"
      throw PolicyError(.forbidden, "Only a superuser may set a policy to \(action) with \(target.place)")
    }
    // As above.
    guard target == (try? OffloadPolicy(topic: fields, broker: authority.defaults).target()) else { return }
    try await authority.approve(target, in: namespace)
  }

  /// Remembers the key of the offload settings that now apply. Returns a warning if they cannot take effect.
  func offloadPolicyChanged(in namespace: NamespaceName, topic: TopicName? = nil) async throws -> String? {
    let policy: OffloadPolicy = try await offloadPolicy(in: namespace, topic: topic)
    if let problem: String = try await sources.offload?.problem(with: policy, in: namespace) {
      return "Nothing is offloaded: \(problem)"
    }
    do {
      try await sources.offload?.rememberKey(of: policy.target(), in: namespace)
      return nil
    } catch {
      return "Failed to verify the new credentials: \(error)"
    }
  }
}
