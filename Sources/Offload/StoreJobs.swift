import EventLoops

/// Runs one kind of periodic work in the background, separately for each store and namespace, so that a round never waits
/// for a store. Thread-safe.
package final class StoreJobs: Sendable {
  private struct State {
    var tasks: [SlotOwner: Task<Void, Never>] = [:]
    var isStopped: Bool = false
  }

  private let timeLimit: TimeAmount
  private let group: any EventLoopGroup
  private let slots: FairLimit = FairLimit(FairSlots.Limits(total: 16, tenant: 4, namespace: 2, store: 2).withReserve())
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// - Parameter timeLimit: for each job, from when it gets its slot. A job that exceeds it is cancelled, and has failed.
  package init(timeLimit: TimeAmount, on group: any EventLoopGroup) {
    self.timeLimit = timeLimit
    self.group = group
  }

  /// Does nothing while the owner's previous job is waiting or running.
  package func start(
    for owner: SlotOwner, work: @escaping @Sendable () async throws -> Void,
    onFailure: @escaping @Sendable (any Error) -> Void
  ) {
    let loop: any EventLoop = group.next()
    state.withLockedValue { (state: inout State) -> Void in
      guard !state.isStopped, state.tasks[owner] == nil else { return }
      let task: Task<Void, Never> = Task(on: loop) { await self.run(for: owner, on: loop, work, onFailure) }
      state.tasks[owner] = task
    }
  }

  /// Cancels the jobs on all other stores.
  package func keep(stores: Set<String>) {
    let tasks: [SlotOwner: Task<Void, Never>] = state.withLockedValue { $0.tasks }
    for (owner, task) in tasks where !stores.contains(owner.store) { task.cancel() }
  }

  /// Cancels all jobs, and starts no more.
  package func stop() {
    state.withLockedValue { $0.isStopped = true }
    keep(stores: [])
  }

  private func run(
    for owner: SlotOwner, on loop: any EventLoop, _ work: @escaping @Sendable () async throws -> Void,
    _ onFailure: @Sendable (any Error) -> Void
  ) async {
    do {
      try await slots.withSlot(for: owner) { _ in try await withTimeout(timeLimit, on: loop, work) }
    } catch {
      if !Task.isCancelled { onFailure(error) }
    }
    state.withLockedValue { $0.tasks[owner] = nil }
  }
}
