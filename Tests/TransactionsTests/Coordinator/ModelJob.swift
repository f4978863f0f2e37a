import PulsarWire

@testable import Transactions

/// One transaction of an application in ``ModelMesh``.
final class ModelJob {
  private unowned let mesh: ModelMesh
  private var site: ModelRegion
  /// Clients keep their coordinators after a failover, so it need not be the site.
  private let coordinator: ModelRegion
  /// Like Flink's sink, it commits later, from anywhere.
  let isWriter: Bool
  private var todo: [(topic: Int, body: ModelTopic.Entry.Body)]
  private var receipts: [(topic: Int, position: Int)] = []
  private var isWaiting = false
  private var isAdded = false
  private var ends = 0
  private(set) var id: TransactionID?
  private(set) var commits: Bool?
  private(set) var isPrepared = false
  private(set) var isResumed = false
  private var confirmed = 0
  private(set) var isCommitConfirmed = false
  private(set) var isAbortConfirmed = false
  private(set) var isDone = false

  init(_ todo: [(topic: Int, body: ModelTopic.Entry.Body)], isWriter: Bool, at site: ModelRegion, mesh: ModelMesh) {
    (self.todo, self.isWriter, self.site, self.mesh) = (todo, isWriter, site, mesh)
    coordinator = mesh.chance(0.25) ? mesh.anyRegion : site
  }

  func entries(in topic: Int) -> Int { receipts.count { $0.topic == topic } }

  func step() {
    guard !isWaiting, !isDone else { return }
    guard let id else {
      return send(.open(timeoutMs: isWriter ? 3_600_000 : 15_000), to: coordinator) { [self] in
        if case .done(let id) = $0 { self.id = id }
      }
    }
    if let commits { return end(id, commits: commits) }
    if !isAdded {
      return send(.add(id, topics: todo.map { ModelMesh.topics[$0.topic] }), to: coordinator) { [self] in
        if case .done = $0 { isAdded = true }
        if case .refused = $0 { commits = false }
      }
    }
    if isWriter, receipts.count == confirmed, follow(id) { return }
    if mesh.isUnlucky {
      // It aborts, or dies and leaves that to the timeout.
      if isWriter || mesh.chance(0.8) { commits = false } else { isDone = true }
    } else if let (topic, body) = todo.popLast() {
      if let position = site.topics[topic].write(body, of: id) {
        receipts.append((topic, position))
      } else {
        commits = false
      }
    } else if receipts[confirmed...].allSatisfy({ site.topics[$0.topic].isConfirmed($0.position) }) {
      (isPrepared, confirmed) = (true, receipts.count)
      if !isWriter || mesh.isCalm || mesh.chance(0.05) { commits = true }
    } else if site.standing.activeRegion != site.name {
      commits = false
    }
  }

  /// Continues in the target of a planned failover. Returns whether the job waits for that.
  private func follow(_ id: TransactionID) -> Bool {
    guard isPrepared, todo.isEmpty else { return false }
    guard let active = site.standing.activeRegion, active != site.name else {
      return site.standing.isFrozen && id.number % 2 == 0
    }
    let (target, topic) = (mesh[active], 4 + Int(id.number / 2 % 2))
    guard id.number % 2 == 0, target.topics[topic].isWritable else { return false }
    if target.topics[topic].holdsMessage(of: id) { return true }
    guard let position = target.topics[topic].write(.message(0), of: id) else { return false }
    receipts.append((topic, position))
    (site, isResumed) = (target, true)
    return false
  }

  private func end(_ id: TransactionID, commits: Bool) {
    ends += 1
    // After an abort, another client tries to commit.
    let tries = commits || isAbortConfirmed
    let isElsewhere = isWriter || isAbortConfirmed || ends > 1
    send(.end(id, commits: tries), to: isElsewhere && isAdded ? mesh.anyRegionForEnd : coordinator) { [self] in
      switch $0 {
      case .unavailable: break
      case .done where !tries: isAbortConfirmed = true
      case .done:
        (isCommitConfirmed, isDone) = (true, true)
        if isAbortConfirmed { mesh.fail("\(id) was committed after its abort") }
      case .refused(let error):
        isDone = true
        if error.kind != .notFound { mesh.fail("the end of \(id) got \(error.kind): \(error)") }
      }
    }
  }

  private func send(_ request: CoordinatorRequest, to region: ModelRegion, then: @escaping (CoordinatorAnswer) -> Void)
  {
    isWaiting = true
    mesh.trace("client to \(region.name): \(request)")
    region.request(request) { [self] in
      isWaiting = false
      then($0)
    }
  }
}
