import Catalog
import EventLoops
import Failover
import Topics

/// Compares every topic of a namespace with its copy in one other region, which stores the result (R23).
package struct CopyPass {
  static let pageSize: Int = 50
  /// A suspicion must outlast a deletion or a report that is on its way. Resending may take the remaining looks.
  private static let looksToConfirm: Int = 3
  private static let mostLooks: Int = 8
  private static let lookInterval: Duration = .milliseconds(400)
  private static let attempts: Int = 3

  /// The pause for each topic, unless the other region is waiting for the result.
  var pace: Duration = .zero
  /// Whether the other region refuses the namespace, although it has confirmed messages that this one retains.
  private(set) var isCopyGone: Bool = false
  private let namespace: NamespaceName
  private let peer: String
  private let broker: Broker
  private let deadline: NIODeadline
  private var incarnation: UInt64 = 0
  private var found: Shortfalls = .init()
  private var problem: String?

  package init(
    of namespace: NamespaceName, in peer: String, by broker: Broker, until deadline: NIODeadline = .distantFuture
  ) {
    (self.namespace, self.peer, self.broker, self.deadline) = (namespace, peer, broker, deadline)
  }

  /// Returns why some topics were not compared; nil if all were.
  package mutating func run() async -> String? {
    do {
      for _ in 0..<Self.attempts where try await attempt() { return problem }
      return "its copy changed during the comparison"
    } catch {
      if let refusal = error as? CopyCall.Refusal {
        incarnation = refusal.refusingIncarnation
        isCopyGone = (try? await hasSharedMessages()) == true
      }
      return String("\(error)".prefix(300))
    }
  }

  private func hasSharedMessages() async throws -> Bool {
    var page: [TopicName] = []
    repeat {
      if pace > .zero, !page.isEmpty { try await pause(for: pace * page.count) }
      page = try await broker.catalog.storedTopics(in: namespace, after: page.last, limit: Self.pageSize)
      let copies: [CopySummary] = try await work(.summarize, on: page, isThorough: false).compactMap(\.summary)
      if copies.contains(where: { $0.retainsSinceMs != nil && ($0.confirmed != nil || $0.received != nil) }) {
        return true
      }
    } while page.count == Self.pageSize
    return false
  }

  /// False if the result is outdated.
  private mutating func attempt() async throws -> Bool {
    let standing: CopyCall.Standing = try await askStanding()
    guard !standing.isRefilling, broker.policies.cachedPolicies(for: namespace)?.refill == nil else {
      problem = "a refill is in progress"
      return true
    }
    (incarnation, found, problem) = (standing.incarnation, Shortfalls(), nil)
    var (page, repaired): ([TopicName], [TopicName]) = ([], [])
    repeat {
      guard .now() < deadline else {
        problem = "the time limit was reached"
        break
      }
      if !standing.isUrgent, pace > .zero, !page.isEmpty { try await pause(for: pace * page.count) }
      page = try await broker.catalog.storedTopics(in: namespace, after: page.last, limit: Self.pageSize)
      repaired += try await compare(page).filter(standing.listed.contains)
    } while page.count == Self.pageSize
    var isStored: Bool = true
    if standing.needsResult || !found.isEmpty {
      isStored = try await send(
        .conclude(found: found, isWhole: problem == nil, repaired: repaired, revision: standing.revision))
    }
    // A namespace costs about as much as a few topics.
    if pace > .zero { try await pause(for: pace * (page.count + 4)) }
    return isStored
  }

  /// Also ends this region's own wait for a peer that will never compare.
  private func askStanding() async throws -> CopyCall.Standing {
    let own: CopyRecord? = broker.policies.cachedPolicies(for: namespace)?.copyRecord
    func forget() async throws {
      // A known loss stays until it is repaired or accepted.
      guard let own,
        own.shortfalls[peer]?.listed.allSatisfy({ $0.kind == .behind || !$0.isLoss }) ?? own.awaits.contains(peer)
      else { return }
      try await broker.policies.updateCopy(of: namespace) { if $0.revision == own.revision { $0.forget(peer) } }
    }
    do {
      let standing: CopyCall.Standing = try await CopyCall.standing(of: peer, in: namespace, from: broker)
      if !standing.sendsBack { try await forget() }
      return standing
    } catch let error as CopyCall.Unsupported {
      if own?.isRestored != true || broker.isPulsar(peer, in: namespace) { try await forget() }
      throw error
    }
  }

  /// Returns the topics that are complete.
  private mutating func compare(_ page: [TopicName]) async throws -> [TopicName] {
    var (open, complete): ([TopicName], [TopicName]) = (page, page)
    for look in 1...Self.mostLooks where !open.isEmpty {
      if look > 2 { try await pause(for: Self.lookInterval) }
      let own: [CopyWork.Result] = try await work(.summarize, on: open, isThorough: look > 1)
      let copies: [CopySummary] = own.compactMap(\.summary)
      var results: [CopyWork.Result] =
        copies.isEmpty ? [] : try await send(.compare(copies: copies, isThorough: look > 1))
      results = (results + own.filter { !$0.isClean }).filter { open.contains($0.topic) }
      // A topic that fails to load stays behind, and is reported as that.
      if look == 2 {
        _ = try await work(.openStreams, on: results.filter(\.needsStreams).map(\.topic), isThorough: true)
      }
      open = []
      for result in results where look == 1 || result.shortfall != nil || result.problem != nil {
        guard look >= (result.shortfall?.kind ?? .behind == .behind ? Self.mostLooks : Self.looksToConfirm) else {
          open.append(result.topic)
          continue
        }
        if let shortfall = result.shortfall { found.add(shortfall) }
        problem = problem ?? result.problem
        complete.removeAll { $0 == result.topic }
      }
    }
    return complete
  }

  private func work(_ job: CopyWork.Job, on topics: [TopicName], isThorough: Bool) async throws -> [CopyWork.Result] {
    try await CopyWork(job: job, topics: topics, peer: peer, incarnation: incarnation, isThorough: isThorough).run(
      around: broker)
  }

  private func send<Value: Decodable>(_ call: CopyCall) async throws -> Value {
    try await call.send(to: peer, about: namespace, from: broker)
  }
}
