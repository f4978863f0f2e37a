import Access
import Catalog
import JSONCoding

/// Checks changes of offload policies.
extension AdminServices {
  /// The offload settings that apply in a namespace, or to one of its topics.
  func offloadPolicy(in namespace: NamespaceName, topic: TopicName? = nil) async throws -> OffloadPolicy {
    var own: TopicPolicies?
    if let topic { own = try await policies.topicPolicies(for: topic).effective }
    return OffloadPolicy(
      topic: own, namespace: try await policies.policies(for: namespace),
      broker: sources.offload?.defaults ?? OffloadFields())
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
