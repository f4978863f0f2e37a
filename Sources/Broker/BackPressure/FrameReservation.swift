import EventLoops
import Telemetry

/// The memory of the large frame that one client is sending. The connection is not read until the frame has its memory,
/// which returns when its message is stored. Used on the session's loop.
struct FrameReservation {
  struct State {
    fileprivate var reservation: MemoryBudget.Reservation?
    /// The share of the first namespace that the connection publishes to.
    fileprivate var share: MemoryBudget.Share?
    /// A replication stream is bounded by its window, and its connection can carry votes.
    fileprivate var carriesReplication: Bool = false
    fileprivate var isWatched: Bool = false
    /// Whether the same frame has been incomplete, and the connection has been read, since the watch began.
    fileprivate var isSuspect: Bool = false
  }

  /// A sender that delivers less than `leastProgress` bytes in this time has stalled.
  private static let stallTime: TimeAmount = .seconds(5)
  private static let leastProgress: Int = 16 << 10

  private let session: ClientSession
  private var state: State {
    get { session.frameState }
    nonmutating _modify { yield &session.frameState }
  }
  private var budget: MemoryBudget { session.broker.limits.frameMemory }

  /// A client is not read while it is slow to accept its own messages.
  private var progress: Int { session.receivedBytes &+ session.connection.sentBytes }

  init(_ session: ClientSession) { self.session = session }

  func noteProducer(in namespace: String, isReplicator: Bool) {
    if isReplicator { state.carriesReplication = true }
    if state.share == nil { state.share = budget.share(of: namespace) }
  }

  /// The first bytes of a frame have arrived, or more of them.
  func reserve(frameSize size: Int) {
    guard state.reservation == nil, size > min(MemoryBudget.smallPiece, budget.limit / 8), !state.carriesReplication,
      !session.isClosed, session.client != nil || !session.doorkeeper.settings.authenticates,
      session.linkSignaller == nil || (try? session.replicatorAdmission.provenRegion()) == nil
    else { return }
    let share: MemoryBudget.Share = state.share ?? budget.common
    guard !share.take(size) else { return begin(MemoryBudget.Reservation(taken: size, from: share)) }
    session.shutGate(.memory)
    share.wait(for: size) { [session] in
      let reservation: MemoryBudget.Reservation = MemoryBudget.Reservation(taken: size, from: share)
      session.eventLoop.execute {
        guard !session.isClosed else { return }
        FrameReservation(session).begin(reservation)
        session.openGate(.memory)
      }
    }
  }

  /// The frame is complete, or the connection has ended.
  func take() -> MemoryBudget.Reservation? {
    state.isSuspect = false
    return state.reservation.take()
  }

  /// A connection that the broker does not read cannot make progress.
  func notePause() { state.isSuspect = false }

  private func begin(_ reservation: MemoryBudget.Reservation) {
    state.reservation = reservation
    watch()
  }

  private func watch() {
    guard state.reservation != nil, !state.isWatched else { return }
    state.isWatched = true
    state.isSuspect = session.gate.reasons.subtracting([.memory, .unwritable]).isEmpty
    session.eventLoop.scheduleTask(in: Self.stallTime) { [session, before = progress] in
      FrameReservation(session).check(progressBefore: before)
    }
  }

  private func check(progressBefore before: Int) {
    state.isWatched = false
    guard state.isSuspect, budget.hasWaiters, progress - before < Self.leastProgress else {
      return watch()
    }
    Limit.stalledFrame.reached()
    session.abort("client stalled in the middle of a frame while others were waiting for memory", level: .warning)
  }
}
