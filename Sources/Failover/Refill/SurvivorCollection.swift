import Catalog
import EventLoops

/// Before a forced failover activates its target, the other survivors send it what they hold of the lost regions.
///
/// Nothing removes the orders here: a region drops its order with the write that ends the failover.
struct SurvivorCollection: Sendable {
  let namespace: NamespaceName
  let target: String
  /// The regions that answer, including the target.
  let sites: [String: any RefillSite]
  let deadline: NIODeadline
  /// How long to wait for a link, or at a barrier that another survivor may remove.
  let patience: TimeAmount
  let onEvent: @Sendable (FailoverCoordinator.Event) async throws -> Void

  /// Returns why the target may still lack messages that a survivor has.
  func run(lost: Set<String>) async throws -> [String] {
    let others: [String] = sites.keys.filter { $0 != target && !lost.subtracting([$0]).isEmpty }.sorted()
    guard !others.isEmpty else { return [] }
    try await onEvent(.collecting)
    var (sources, failures): ([String], [String]) = ([], [])
    for region in others {
      do {
        try await ask(region) { site in
          let state: RefillState = try await site.refillState(of: namespace, to: target)
          if let problem = state.linkProblem { throw FailoverError(.unreachable, problem) }
        }
        sources.append(region)
      } catch {
        failures.append("\(region): \(error)")
      }
    }
    // A region that was too slow to drain still sends its own messages.
    let order: RefillOrder = RefillOrder(
      id: max(1, WallClock.nowMs()), purpose: .failover, region: target, sources: sources,
      lostRegions: lost.subtracting(sources).sorted(), holdsProducers: false)
    guard !sources.isEmpty, !order.lostRegions.isEmpty else { return failures }
    var (holders, loaded): ([TopicName: [String: Int64]], Set<TopicName>) = ([:], [])
    for region in [target] + sources {
      do {
        _ = try await ask(region) { try await $0.store(order, in: namespace) }
        var after: TopicName?
        while region != target {
          let page: RefillListing = try await ask(region) { try await $0.refillTopics(in: namespace, after: after) }
          for topic in page.stored + page.loaded { holders[topic, default: [:]][region] = 0 }
          loaded.formUnion(page.loaded)
          guard page.stored.count == RefillListing.pageSize else { break }
          guard .now() + patience < deadline else {
            throw FailoverError(.timedOut, "not all topics were listed in time")
          }
          after = page.stored.last
        }
      } catch {
        failures.append("\(region): \(error)")
        if region == target { return failures }
      }
    }
    var queue: RefillQueue = RefillQueue()
    // The last messages of a lost region are most likely in topics that are still loaded.
    for topic in loaded.sorted() + holders.keys.sorted() { queue.add(topic, bytesByRegion: holders[topic] ?? [:]) }
    return try await failures + wait(for: &queue, order.id)
  }

  private func wait(for queue: inout RefillQueue, _ id: Int64) async throws -> [String] {
    var movedAt: NIODeadline = .now()
    while true {
      let isBlocked: Bool = await queue.poll(sites, in: namespace) { _, _ in .progress(order: id, through: nil) }
      guard queue.remaining > 0 else { return [] }
      if !isBlocked || queue.problems.isEmpty || queue.remaining > RefillStep.batchSize { movedAt = .now() }
      let reasons: [String] = ["\(queue.remaining) of \(queue.total) topics are not complete"] + queue.problems
      guard .now() < min(deadline, movedAt + patience) else { return reasons }
      try await onEvent(.waiting(region: target, reason: reasons.joined(separator: "; ")))
      try await pause(for: .milliseconds(100))
    }
  }

  private func ask<Value>(_ region: String, _ call: (any RefillSite) async throws -> Value) async throws -> Value {
    guard let site = sites[region] else { throw FailoverError(.unreachable, "its admin API was not found") }
    return try await RefillCoordinator.retrying(until: min(deadline, .now() + patience)) { try await call(site) }
  }
}
