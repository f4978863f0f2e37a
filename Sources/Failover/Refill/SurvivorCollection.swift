import Catalog
import EventLoops

/// Before a forced failover activates its target, the other survivors send it what they hold of the lost regions.
///
/// Nothing removes the orders here: a region drops its order with the write that ends the failover.
///
/// The survivors are asked concurrently, loaded topics first. A call is abandoned after a third of `--max-wait` (at
/// least three seconds), and always at the deadline.
struct SurvivorCollection: Sendable {
  struct Outcome: Sendable {
    /// Why the target may still lack messages that a survivor has.
    var problems: [String] = []
    /// Whether every broker of the sources had applied the failover record when the collection began. A broker that has
    /// not still confirms and releases the transactions of a lost region.
    var wasFrozen: Bool = true
    /// True if a region that is left behind was a source itself, so that the others kept what they have of it.
    var isPartial: Bool = false

    /// Whether the target has everything that the survivors have confirmed.
    var isExhaustive: Bool { problems.isEmpty && wasFrozen && !isPartial }
  }

  private let namespace: NamespaceName
  private let target: String
  /// The regions that answer, including the target.
  private let sites: [String: any RefillSite]
  private let deadline: NIODeadline
  /// How long to wait for a link, or at a barrier that another survivor may remove.
  private let patience: TimeAmount
  private let onEvent: @Sendable (FailoverCoordinator.Event) async throws -> Void
  /// Those of a source's topics in which the target is known to lack nothing. They are not loaded.
  var complete: @Sendable (_ topics: [TopicName], _ source: String) async -> Set<TopicName> = { _, _ in [] }

  init(
    namespace: NamespaceName, target: String, sites: [String: any RefillSite], deadline: NIODeadline,
    patience: TimeAmount, onEvent: @escaping @Sendable (FailoverCoordinator.Event) async throws -> Void
  ) {
    (self.namespace, self.target, self.deadline, self.patience) = (namespace, target, deadline, patience)
    self.onEvent = onEvent
    // A survivor that hangs must leave time for the others.
    let limit: TimeAmount = max(patience, .nanoseconds((deadline - .now()).nanoseconds / 3))
    self.sites = sites.mapValues { TimeLimitedSite(site: $0, limit: limit, deadline: deadline) }
  }

  func run(lost: Set<String>) async throws -> Outcome {
    let others: [String] = sites.keys.filter { $0 != target && !lost.subtracting([$0]).isEmpty }.sorted()
    guard !others.isEmpty else { return Outcome() }
    try await onEvent(.collecting)
    var (sources, failures): ([String], [String]) = ([], [])
    for (region, problem) in await inEach(others, { await linkProblem(of: $0) }) {
      if let problem { failures.append("\(region): \(problem)") } else { sources.append(region) }
    }
    // A region that was too slow to drain still sends its own messages.
    let order: RefillOrder = RefillOrder(
      id: max(1, WallClock.nowMs()), purpose: .failover, region: target, sources: sources,
      lostRegions: lost.subtracting(sources).sorted(), holdsProducers: false)
    var outcome: Outcome = Outcome(problems: failures, isPartial: !lost.isDisjoint(with: sources))
    guard !sources.isEmpty, !order.lostRegions.isEmpty else { return outcome }
    var (holders, loaded): ([TopicName: [String: Int64]], Set<TopicName>) = ([:], [])
    do { _ = try await ask(target) { try await $0.store(order, in: namespace) } } catch {
      outcome.problems.append("\(target): \(error)")
      return outcome
    }
    for (region, (topics, isFrozen, problem)) in await inEach(sources, { await start(order, in: $0) }) {
      let skipped: Set<TopicName> = await complete(Set(topics.stored).subtracting(topics.loaded).sorted(), region)
      for topic in topics.stored + topics.loaded where !skipped.contains(topic) {
        holders[topic, default: [:]][region] = 0
      }
      loaded.formUnion(topics.loaded)
      if let problem { outcome.problems.append("\(region): \(problem)") }
      if !isFrozen { outcome.wasFrozen = false }
    }
    var queue: RefillQueue = RefillQueue()
    // The last messages of a lost region are most likely in topics that are still loaded.
    for topic in loaded.sorted() + holders.keys.sorted() { queue.add(topic, bytesByRegion: holders[topic] ?? [:]) }
    outcome.problems += try await wait(for: &queue, order.id)
    return outcome
  }

  private func linkProblem(of region: String) async -> String? {
    do {
      try await ask(region) { site in
        let state: RefillState = try await site.refillState(of: namespace, to: target)
        if let problem = state.linkProblem { throw FailoverError(.unreachable, problem) }
      }
      return nil
    } catch {
      return "\(error)"
    }
  }

  /// Stores the order in a source. Returns its topics, whether all its brokers have applied the order and with it the
  /// failover record, and why the list is incomplete.
  private func start(_ order: RefillOrder, in region: String) async -> (RefillListing, Bool, String?) {
    var all: RefillListing = RefillListing(stored: [], loaded: [])
    var isFrozen: Bool = false
    do {
      isFrozen = try await ask(region) { try await $0.store(order, in: namespace) }.pending.isEmpty
      repeat {
        let page: RefillListing = try await ask(region) {
          try await $0.refillTopics(in: namespace, after: all.stored.last)
        }
        all.stored += page.stored
        all.loaded += page.loaded
        guard page.stored.count == RefillListing.pageSize else { return (all, isFrozen, nil) }
      } while .now() + patience < deadline
      return (all, isFrozen, "not all topics were listed in time")
    } catch {
      return (all, isFrozen, "\(error)")
    }
  }

  private func inEach<Value: Sendable>(_ regions: [String], _ call: @escaping @Sendable (String) async -> Value) async
    -> [(String, Value)]
  {
    let answers: [Value] = await regions.concurrentMap(call)
    return zip(regions, answers).sorted { $0.0 < $1.0 }
  }

  private func wait(for queue: inout RefillQueue, _ id: Int64) async throws -> [String] {
    var movedAt: NIODeadline = .now()
    while true {
      let before: Int = queue.remaining
      let isBlocked: Bool = await queue.poll(sites, in: namespace) { _, _ in .progress(order: id, through: nil) }
      guard queue.remaining > 0 else { return [] }
      if !isBlocked || queue.problems.isEmpty || queue.remaining > RefillStep.batchSize { movedAt = .now() }
      let reasons: [String] = ["\(queue.remaining) of \(queue.total) topics are not complete"] + queue.problems
      guard .now() < min(deadline, movedAt + patience) else { return reasons }
      try await onEvent(.waiting(region: target, reason: reasons.joined(separator: "; ")))
      if queue.remaining == before { try await pause(for: .milliseconds(100)) }
      guard .now() < deadline else { return reasons }
    }
  }

  private func ask<Value>(_ region: String, _ call: (any RefillSite) async throws -> Value) async throws -> Value {
    guard let site = sites[region] else { throw FailoverError(.unreachable, "its admin API was not found") }
    return try await RefillCoordinator.retrying(until: min(deadline, .now() + patience)) { try await call(site) }
  }
}
