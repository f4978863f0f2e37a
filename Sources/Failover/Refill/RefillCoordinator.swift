import Catalog
import EventLoops

/// Takes the regions of one namespace through a refill. The stage in the target's order says where an interrupted run continues.
package struct RefillCoordinator: Sendable {
  package struct Progress: Sendable {
    package enum Phase: Hashable, Sendable {
      /// The sources show that they can read their copies.
      case reading
      /// The copy that is about to be replaced sends its own messages.
      case draining
      /// Only the target's history and that of lost regions are sent.
      case history
      case messages
    }

    package let phase: Phase
    package let topics: Int
    package let remainingTopics: Int
    package let remainingBytes: Int64
    package let problems: [String]
  }

  /// How long to wait without any progress.
  package var stallTimeout: Duration = .seconds(300)
  /// An error that it throws stops the run.
  package var onProgress: @Sendable (Progress) async throws -> Void = { _ in }

  private let namespace: NamespaceName
  private let target: String
  private let sites: [String: any RefillSite]

  /// - Parameter sites: the target, the sources, and the regions that reach the target only through relays.
  package init(_ namespace: NamespaceName, target: String, sites: [String: any RefillSite]) {
    (self.namespace, self.target, self.sites) = (namespace, target, sites)
  }

  private var senders: [String] { sites.keys.filter { $0 != target }.sorted() }

  /// Reads every covered topic in every region. Changes nothing.
  package func plan(_ order: RefillOrder, _ options: RefillPlan.Options = RefillPlan.Options()) async throws
    -> RefillPlan
  {
    let plan: RefillPlan = try await survey(order, options)
    guard plan.refusal == nil else { return plan }
    return plan.following(try await VerdictInquiry(namespace: namespace, sites: sites, plan: plan).run())
  }

  private func survey(_ order: RefillOrder, _ options: RefillPlan.Options) async throws -> RefillPlan {
    let state: RefillState = try await site(target).refillState(of: namespace, to: target)
    var copies: [TopicName: RefillPlan.Copies] = [:]
    for region in (state.hasNamespace ? [target] : []) + senders {
      var page: [TopicName] = []
      repeat {
        page = try await site(region).refillTopics(in: namespace, after: page.last).stored
        let steps: [RefillStep] = page.filter(order.covers).map { RefillStep($0, .describe(target: target)) }
        for (step, answer) in zip(steps, try await site(region).require(steps, in: namespace, of: region)) {
          var topic: RefillPlan.Copies = copies[step.topic] ?? RefillPlan.Copies(step.topic)
          if region == target { topic.target = answer.topic } else { topic.sources[region] = answer.topic }
          copies[step.topic] = topic
        }
      } while page.count == RefillListing.pageSize
    }
    var topics: [RefillPlan.Copies] = copies.values.sorted { $0.name < $1.name }
    if order.topic != nil, state.hasNamespace {
      let steps: [RefillStep] = topics.map { RefillStep($0.name, .savedSubscriptions) }
      for (index, answer) in try await site(target).require(steps, in: namespace, of: target).enumerated() {
        topics[index].savedSubscriptions = answer.subscriptions ?? []
      }
    }
    return RefillPlan(order, topics, target: state, try await surveySenders(of: order, topics), options)
  }

  /// The sources of the refill in progress that are not among the sites. Without the target's order, a sender's copy counts.
  package func missingSources() async -> [String] {
    for region in [target] + senders {
      // Planning and cancelling report a region that does not answer.
      guard let order = try? await site(region).refillState(of: namespace, to: region).order,
        order.region == target, order.purpose == .refill
      else { continue }
      return order.sources.filter { sites[$0] == nil }
    }
    return []
  }

  /// Carries out a plan and removes the orders. The target must have the namespace. Returns what was left out.
  package func run(_ plan: RefillPlan) async throws -> [String] {
    if let refusal = plan.refusal { throw FailoverError(.refused, refusal) }
    for source in plan.order.sources { try await requireLink(from: source) }
    for region in senders {
      // Left by an earlier refill of the target. Under a new ID, the region checks again what the target has.
      guard let old = try await site(region).refillState(of: namespace, to: target).order, old.id != plan.order.id,
        old.region == target, old.purpose == .refill,
        try await site(target).refillState(of: namespace, to: target).order?.id != old.id
      else { continue }
      _ = try await site(region).removeOrder(old.id, in: namespace, restored: nil)
    }
    var plan: RefillPlan = plan
    var notes: [String] = plan.needsPreparation ? try await prepare(&plan) : []
    // Every source must be ready before the target chooses among them.
    for region in senders { try await store(plan.order, in: region) }
    let inbound: RefillOrder = try await inboundOrder(of: plan)
    if plan.sendsHistoryFirst {
      try await store(inbound.at(.history), in: target)
      notes += try await wait(for: .history, of: plan)
    }
    try await store(inbound, in: target)
    notes += try await wait(for: .messages, of: plan)
    // The target is last, so that a run that is interrupted here can be repeated.
    for region in senders + [target] {
      _ = try await Self.retrying {
        try await site(region).removeOrder(plan.order.id, in: namespace, restored: plan.incarnation)
      }
    }
    return notes
  }

  private func inboundOrder(of plan: RefillPlan) async throws -> RefillOrder {
    var order: RefillOrder = plan.order
    guard order.topic == nil else { return order }
    var states: [String: RefillState] = [:]
    for region in senders {
      states[region] = try await Self.retrying { try await site(region).refillState(of: namespace, to: region) }
    }
    let inherited: [String: String] = InheritedRefills.find(in: plan.topics, sources: states, target: target)
    order.inherited = inherited.isEmpty ? nil : inherited
    return order
  }

  /// Removes the orders of the target's refill. Returns the regions that had one.
  package func cancel(topic: String? = nil) async throws -> [String] {
    var regions: [String] = []
    // The target is first: it would record gaps for the messages of a source that has stopped.
    for region in [target] + senders {
      guard let order = try await sites[region]?.refillState(of: namespace, to: target).order,
        order.region == target, order.purpose == .refill
      else { continue }
      guard topic == nil || topic == order.topic else { throw FailoverError(.refused, order.conflict(in: namespace)) }
      _ = try await site(region).removeOrder(order.id, in: namespace, restored: nil)
      regions.append(region)
    }
    return regions
  }

  // MARK: Steps

  private func requireLink(from source: String) async throws {
    try await Self.retrying {
      guard let problem = try await site(source).refillState(of: namespace, to: target).linkProblem else { return }
      throw FailoverError(.unreachable, "region \(source) cannot refill \(target): \(problem)")
    }
  }

  private func surveySenders(of order: RefillOrder, _ topics: [RefillPlan.Copies]) async throws -> RefillSenders {
    var found: RefillSenders = RefillSenders()
    for region in senders {
      let state: RefillState = try await site(region).refillState(of: namespace, to: region)
      (found.incarnations[region], found.epochs[region]) = (state.incarnation, state.epoch)
      found.lacking[region] = state.lacking?[target]
    }
    for source in order.sources {
      let replaced: [RefillTopic.Origin] = topics.flatMap {
        $0.sources[source]?.watermarks.filter(found.isReplaced) ?? []
      }
      for region in Set(replaced.map(\.region)).sorted() {
        let state: RefillState = try await site(source).refillState(of: namespace, to: region)
        if state.linkProblem != nil, state.isRelayed != true { found.unidentified[source, default: []].insert(region) }
      }
    }
    return found
  }

  /// Messages and subscriptions can have arrived since the plan was made, and sources can have trimmed.
  private func replan(_ confirmed: RefillPlan, isDrained: Bool = false) async throws -> RefillPlan {
    let current: RefillPlan = try await survey(confirmed.order, confirmed.options).following(confirmed.verdicts)
    let loss: String? = isDrained ? current.refusal(since: confirmed) : nil
    guard let refusal = try await rivalRefill() ?? current.refusal ?? loss else { return current }
    // An earlier run may have deleted a copy, and a new message there would keep its history out.
    if confirmed.stored == nil { _ = try await cancel() }
    throw FailoverError(.refused, refusal)
  }

  /// Each command stores its order before it asks, so two that replace each other's source cannot both miss the other.
  private func rivalRefill() async throws -> String? {
    for region in senders {
      guard let order = try await site(region).refillState(of: namespace, to: region).order, order.region != target
      else { continue }
      return "region \(region): \(order.conflict(in: namespace))"
    }
    return nil
  }

  private func prepare(_ plan: inout RefillPlan) async throws -> [String] {
    let confirmed: RefillPlan = plan
    try await store(plan.order.at(.preparing), in: target)
    plan = try await replan(confirmed)
    var discards: [RefillStep] = []
    if plan.replaces {
      _ = try await wait(for: .draining, of: plan)
      try await suspendTrimming(for: plan.order)
      // Streams that were already open have kept delivering.
      plan = try await replan(confirmed, isDrained: true)
      discards = plan.topics.map { RefillStep($0.name, .discard(order: confirmed.order.id)) }
    }
    var notes: [String] = []
    for steps in [plan.hidingSteps, discards, plan.creations, plan.verdicts.inputSteps, plan.subscriptionSteps] {
      let answers: [RefillAnswer] = try await site(target).require(steps, in: namespace, of: target)
      notes += zip(steps, answers).compactMap { step, answer in answer.note.map { "\(step.topic): \($0)" } }
    }
    return notes
  }

  /// The last check before the deletion stays true only if the sources keep what it has found.
  private func suspendTrimming(for order: RefillOrder) async throws {
    for region in senders {
      let state: RefillState = try await Self.retrying { try await site(region).refillState(of: namespace, to: region) }
      if state.awaitsPreparation == true { try await store(order.at(.preparing), in: region) }
    }
  }

  private func store(_ order: RefillOrder, in region: String) async throws {
    try await Self.retrying {
      guard let reason = try await site(region).store(order, in: namespace).pending.first else { return }
      throw FailoverError(.timedOut, "region \(region): \(reason)")
    }
  }

  private func wait(for phase: Progress.Phase, of plan: RefillPlan) async throws -> [String] {
    var (queue, copies): (RefillQueue, [TopicName: [String: RefillTopic]]) = (RefillQueue(), [:])
    for topic in plan.topics {
      copies[topic.name] = topic.sources
      queue.add(topic.name, bytesByRegion: phase == .draining ? [target: 0] : topic.sources.mapValues(\.bytes))
    }
    var movedAt: NIODeadline = .now()
    while true {
      let (topics, bytes): (Int, Int64) = (queue.remaining, queue.remainingBytes)
      await queue.poll(sites, in: namespace) { topic, region in
        guard phase != .draining else { return .drain(order: plan.order.id) }
        return .progress(order: plan.order.id, through: phase == .history ? nil : copies[topic]?[region]?.end)
      }
      try await onProgress(
        Progress(
          phase: phase, topics: queue.total, remainingTopics: queue.remaining, remainingBytes: queue.remainingBytes,
          problems: queue.problems))
      guard queue.remaining > 0 else { return queue.notes }
      if queue.remaining < topics || queue.remainingBytes < bytes { movedAt = .now() }
      if !queue.problems.isEmpty, let state = try? await site(target).refillState(of: namespace, to: target),
        state.order?.id != plan.order.id
      {
        throw FailoverError(.superseded, "another command has cancelled or finished the refill")
      }
      guard .now() < movedAt + TimeAmount(stallTimeout) else {
        let summary: String = "the refill has stalled with \(queue.remaining) of \(queue.total) topics left"
        throw FailoverError(.timedOut, ([summary] + queue.problems).joined(separator: "; "))
      }
      try await pause(for: .milliseconds(queue.remaining < topics ? 20 : 250))
    }
  }

  private func site(_ region: String) throws(FailoverError) -> any RefillSite {
    guard let site = sites[region] else { throw FailoverError(.unreachable, "region \(region) is unreachable") }
    return site
  }

  static func retrying<Value>(until deadline: NIODeadline = .now() + .seconds(15), _ call: () async throws -> Value)
    async throws -> Value
  {
    while true {
      do { return try await call() } catch { guard .now() < deadline else { throw error } }
      try await pause(for: .milliseconds(250))
    }
  }
}

extension RefillCoordinator.Progress {
  package init(reading remaining: Int, of topics: Int, bytes: Int64) {
    self.init(phase: .reading, topics: topics, remainingTopics: remaining, remainingBytes: bytes, problems: [])
  }
}
