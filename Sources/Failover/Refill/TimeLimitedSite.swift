import Catalog
import EventLoops

/// A site whose calls fail after `limit`, or at `deadline` if that is earlier.
struct TimeLimitedSite: RefillSite {
  let site: any RefillSite
  let limit: TimeAmount
  let deadline: NIODeadline

  private func limited<Value: Sendable>(_ call: @escaping @Sendable () async throws -> Value) async throws -> Value {
    do { return try await withTimeout(min(deadline - .now(), limit), call) } catch is TimeoutError {
      throw FailoverError(.timedOut, "timed out waiting for a response")
    }
  }

  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await limited { try await site.refillState(of: namespace, to: target) }
  }

  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await limited { try await site.store(order, in: namespace) }
  }

  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws -> RefillState
  {
    try await limited { try await site.removeOrder(id, in: namespace, restored: incarnation) }
  }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await limited { try await site.refillTopics(in: namespace, after: after) }
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    try await limited { try await site.perform(steps, in: namespace) }
  }
}
