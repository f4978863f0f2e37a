import Catalog

/// One region, as a refill or the collection before a forced failover sees it. Every call can be repeated.
package protocol RefillSite: Sendable {
  /// The stored order, and whether the region can send to `target`.
  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState
  /// Stores an order, and has every broker apply it. Throws if another refill is in progress.
  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState
  /// Removes the order if it has this ID.
  /// - Parameter incarnation: the target's, if the refill has finished.
  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws -> RefillState
  /// One page of the persistent topics and partitions.
  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing
  /// Has the owners of the topics carry out the steps concurrently. Returns an answer for each step, in order.
  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer]
}

/// What one region knows about the refill of a namespace.
package struct RefillState: Codable, Hashable, Sendable {
  /// In decimal, because JSON numbers are not exact in this range.
  package var incarnation: String
  package var hasNamespace: Bool = false
  package var order: RefillOrder?
  /// Why the region cannot send to the target; nil if it can.
  package var linkProblem: String?
  /// True if the region has no link to the target, but hears of it through relays.
  package var isRelayed: Bool?
  /// The incarnation of each region that this one has refilled.
  package var refilled: [String: String]?
  /// The failover epoch of the namespace; nil from a release whose streams do not take turns.
  package var epoch: Int?
  package var activeRegion: String?
  /// Nil from a release that ignores an order's verdicts on transactions.
  package var followsVerdicts: Bool?
  /// Nil if a broker's release would start sending under an order that is still being prepared.
  package var awaitsPreparation: Bool?
  /// True if the namespace is protected there.
  package var isProtected: Bool?
  /// The topics in which it lacks messages that no stream brings, by the region that has them.
  package var lacking: [String: [TopicName]]?
  /// The brokers that have not confirmed the stored order, with the reasons.
  package var pending: [String] = []

  package init(incarnation: UInt64) { self.incarnation = "\(incarnation)" }
}

package struct RefillListing: Codable, Hashable, Sendable {
  package static let pageSize: Int = 5000

  /// Another page follows if this one is full.
  package var stored: [TopicName]
  /// The topics that are loaded; only on the first page.
  package var loaded: [TopicName]

  package init(stored: [TopicName], loaded: [TopicName]) { (self.stored, self.loaded) = (stored, loaded) }
}

extension RefillSite {
  /// Performs any number of steps. Repeats those that fail, because a topic may be moving between brokers.
  func require(_ steps: [RefillStep], in namespace: NamespaceName, of region: String) async throws -> [RefillAnswer] {
    var answers: [RefillAnswer] = []
    for start in stride(from: 0, to: steps.count, by: RefillStep.batchSize) {
      let batch: [RefillStep] = Array(steps[start...].prefix(RefillStep.batchSize))
      answers += try await RefillCoordinator.retrying {
        let part: [RefillAnswer] = try await perform(batch, in: namespace)
        for (step, answer) in zip(batch, part) {
          guard let problem = answer.problem else { continue }
          let reason: String = UnreadableCopy.explaining(problem, of: step, in: region)
          throw FailoverError(.refused, "\(step.topic) in \(region): \(reason)")
        }
        return part
      }
    }
    return answers
  }
}
