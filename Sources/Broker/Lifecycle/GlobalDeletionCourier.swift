import Catalog
import EventLoops
import LinkWire
import Telemetry
import Topics

/// How far a deletion in all regions has come.
package struct GlobalDeletionProgress: Sendable {
  package typealias Outcome = GlobalDeletion.Outcome

  package let deletion: GlobalDeletion
  /// Why each pending region has not answered.
  package let reasons: [String: String]
}

/// Delivers the recorded deletions of topics to the other regions.
struct GlobalDeletionCourier: Sendable {
  /// One deletion on its way to one region.
  private struct Delivery: Hashable, Sendable {
    let topic: TopicName
    let id: GlobalDeletion.ID
    let deletedAtMs: Int64
    let target: GlobalDeletion.Target
  }

  private enum Attempt: Sendable {
    case finished
    case linkIsDown(String)
    case failed(String)
  }

  private typealias Backoff = (due: NIODeadline, seconds: Int64)

  private static let longestPauseSeconds: Int64 = 30

  let context: BrokerContext
  let replication: ReplicationAccess
  let deleter: GlobalDeleter

  private var store: GlobalDeletionStore { context.loader.deletions }

  /// Tries each pending region once, in parallel.
  func deliverNow(_ id: GlobalDeletion.ID, of topic: TopicName) async throws -> GlobalDeletionProgress {
    guard let before = try await store.refresh(topic)?[id] else { throw BrokerError.topicNotFound(topic) }
    var reasons: [String: String] = [:]
    for (delivery, attempt) in await attemptAll(Self.deliveries(before, of: topic)) {
      switch attempt {
      case .finished: break
      case .linkIsDown(let reason), .failed(let reason): reasons[delivery.target.region] = reason
      }
    }
    return GlobalDeletionProgress(deletion: store.cached(topic)?[id] ?? before, reasons: reasons)
  }

  /// On the leader, finishes the deletions that a crash or a missing region has held up. Runs until it is cancelled.
  func run() async {
    var backoffs: [Delivery: Backoff] = [:]
    while !Task.isCancelled {
      if context.ownership?.isLeader != false {
        let pending = await pendingDeliveries()
        let known = Set(pending)
        backoffs = backoffs.filter { known.contains($0.key) }
        let due = pending.filter { backoffs[$0].map { $0.due <= .now() } ?? true }
        for case (let delivery, .failed(let reason)) in await attemptAll(due) {
          let last = backoffs[delivery]?.seconds
          context.logger.log(
            level: last == nil ? .warning : .debug, "failed to deliver a topic deletion",
            metadata: ["topic": "\(delivery.topic)", "region": "\(delivery.target.region)", "reason": "\(reason)"])
          let seconds = min(last.map { 2 * $0 } ?? 1, Self.longestPauseSeconds)
          backoffs[delivery] = (.now() + .seconds(seconds), seconds)
        }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  /// Also finishes local deletions, and drops the records that have expired.
  private func pendingDeliveries() async -> [Delivery] {
    for record in store.all {
      await context.logger.attempt("finish the deletion of \(record.topic)", level: .debug) {
        if record.nextLocal != nil { try await deleter.finishDeletionsAsLeader(of: record.topic) }
        var kept = record
        kept.expire(nowMs: WallClock.nowMs())
        if kept != record { try await store.update(record.topic) { $0.expire(nowMs: WallClock.nowMs()) } }
      }
    }
    return store.all.flatMap { record in record.all.flatMap { Self.deliveries($0, of: record.topic) } }
  }

  /// A receiver accepts streams from the sender at once, so the sender's own copy must be gone first.
  private static func deliveries(_ deletion: GlobalDeletion, of topic: TopicName) -> [Delivery] {
    guard deletion.local != nil else { return [] }
    return deletion.pending.map {
      Delivery(topic: topic, id: deletion.id, deletedAtMs: deletion.deletedAtMs, target: $0)
    }
  }

  /// Regions in parallel, and one message at a time to each.
  private func attemptAll(_ deliveries: [Delivery]) async -> [(Delivery, Attempt)] {
    guard !deliveries.isEmpty else { return [] }
    return await withTaskGroup(of: [(Delivery, Attempt)].self) { group in
      for region in Set(deliveries.map(\.target.region)).sorted() {
        group.addTask {
          var results: [(Delivery, Attempt)] = []
          for delivery in deliveries where delivery.target.region == region && !Task.isCancelled {
            let result: Attempt = await attempt(delivery)
            results.append((delivery, result))
          }
          return results
        }
      }
      var all: [(Delivery, Attempt)] = []
      for await results in group { all += results }
      return all
    }
  }

  private func attempt(_ delivery: Delivery) async -> Attempt {
    let region = delivery.target.region
    do {
      var outcome = GlobalDeletion.Outcome.notReplicated
      if !hasLeft(delivery), let messenger = replication.messenger {
        switch replication.peer(region, in: delivery.topic.namespace, messenger) {
        case .unreachable(let reason): return .linkIsDown(reason)
        case .meridian(let capabilities) where capabilities.supports(.topicDeletion):
          outcome = try await send(delivery, with: messenger)
        case .meridian, .pulsar: outcome = .unsupported
        }
      }
      try await store.update(delivery.topic) { $0.finish(delivery.id, in: region, outcome, nowMs: WallClock.nowMs()) }
      context.logger.log(
        level: outcome == .deleted || outcome == .recreated ? .info : .warning,
        "remote region reported the outcome of a topic deletion",
        metadata: ["topic": "\(delivery.topic)", "region": "\(region)", "outcome": "\(outcome.rawValue)"])
      return .finished
    } catch let error as NoRouteError {
      return .linkIsDown(error.description)
    } catch {
      return .failed("\(error)")
    }
  }

  private func send(_ delivery: Delivery, with messenger: any LinkMessenger) async throws -> GlobalDeletion.Outcome {
    var message = LinkTopicDeletion()
    (message.topic, message.origin) = (delivery.topic.description, delivery.id.origin)
    message.id = UInt64(bitPattern: delivery.id.number)
    message.ageMs = max(0, WallClock.nowMs() - max(0, delivery.deletedAtMs))
    if context.policies.cachedPolicies(for: delivery.topic.namespace)?.relay != nil {
      let targets: [GlobalDeletion.Target] = store.cached(delivery.topic)?[delivery.id]?.targets ?? []
      message.regions = targets.filter { $0.outcome != .notReplicated }.map(\.region)
    }
    let reply: LinkTopicDeletionReply = try await messenger.route(message, to: delivery.target.region)
    switch reply.outcome {
    case .deleted: return .deleted
    case .recreated: return .recreated
    case .notReplicated: return reply.isProtected ? .protected : .notReplicated
    }
  }

  /// Whether an operator has removed the region since: from the clusters, the tenant or the namespace.
  private func hasLeft(_ delivery: Delivery) -> Bool {
    let (policies, target) = (context.policies, delivery.target)
    guard policies.cachedCluster(target.region) != nil else { return true }
    let allowed = policies.cachedTenant(delivery.topic.namespace.tenant)?.allowedClusters ?? []
    guard allowed.isEmpty || allowed.contains(target.region) else { return true }
    let listed = policies.cachedPolicies(for: delivery.topic.namespace)?.replicationClusters
    return target.isListedByNamespace && listed?.contains(target.region) == false
  }
}
