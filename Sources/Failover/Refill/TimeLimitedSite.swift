import Catalog
import EventLoops

/// Throws at the deadline, even if `call` ignores its cancellation. Such a call can still take effect afterwards.
package func racing<Value: Sendable>(
  until deadline: NIODeadline, _ call: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  let timeout: FailoverError = FailoverError(.timedOut, "timed out waiting for a response")
  guard .now() < deadline else { throw timeout }
  let (results, first) = AsyncStream<Result<Value, any Error>>.makeStream()
  let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
  let work: Task<Void, Never> = Task(on: loop) {
    do { first.yield(.success(try await call())) } catch { first.yield(.failure(error)) }
  }
  let timer: Task<Void, any Error> = Task(on: loop) {
    try await pause(for: deadline - .now())
    first.yield(.failure(timeout))
  }
  defer {
    work.cancel()
    timer.cancel()
  }
  for await result in results { return try result.get() }
  throw CancellationError()
}

/// A site whose calls fail after `limit`, or at `deadline` if that is earlier.
struct TimeLimitedSite: RefillSite {
  let site: any RefillSite
  let limit: TimeAmount
  let deadline: NIODeadline

  private var end: NIODeadline { min(deadline, .now() + limit) }

  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await racing(until: end) { try await site.refillState(of: namespace, to: target) }
  }

  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await racing(until: end) { try await site.store(order, in: namespace) }
  }

  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws -> RefillState
  {
    try await racing(until: end) { try await site.removeOrder(id, in: namespace, restored: incarnation) }
  }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await racing(until: end) { try await site.refillTopics(in: namespace, after: after) }
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    try await racing(until: end) { try await site.perform(steps, in: namespace) }
  }
}
