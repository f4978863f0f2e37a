import EventLoops
import Telemetry
import Topics

/// The memory of the large frame that one client is sending. The connection is not read until the frame has its memory,
/// which returns when its message is stored. Used on the session's loop.
struct FrameReservation {
  struct State {
    fileprivate var reservation: MemoryBudget.Reservation?
    fileprivate var isWatched: Bool = false
    /// Whether the same frame has been incomplete, and the connection has been read, since the watch began.
    fileprivate var isSuspect: Bool = false
  }

  /// Ordinary batches never wait.
  private static let largestSmallFrame: Int = 256 << 10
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

  /// The first bytes of a frame have arrived, or more of them.
  func reserve(frameSize size: Int, producerID: @autoclosure () -> UInt64?) {
    guard size > min(Self.largestSmallFrame, budget.limit / 8), state.reservation == nil, !isExempt,
      let share: MemoryBudget.Share = share(of: producerID())
    else { return }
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

  /// A link can carry votes, and its windows bound it. A client that has not authenticated has a limit of its own.
  private var isExempt: Bool {
    session.isClosed || session.client == nil && session.doorkeeper.settings.authenticates
      || session.linkSignaller != nil && (try? session.replicatorAdmission.provenRegion()) != nil
  }

  /// Each topic has its own, so that the messages of a throttled one do not stop the others. Nil for replication.
  private func share(of producerID: UInt64?) -> MemoryBudget.Share? {
    guard let producerID, case .open(_, let topic, let producer, _) = session.producers[producerID] else {
      return budget.common
    }
    return producer.kind.isReplicator ? nil : budget.share(of: "\(topic.name.namespace)/\(topic.name.partitionedTopic)")
  }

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
