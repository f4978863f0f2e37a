import Access
import Catalog
import Election
import EventLoops
import Failover
import Telemetry

/// What the region's elector knows at one moment.
package struct ElectorView: Sendable {
  package var leases: LeaseTable
  /// The other voters that do not answer.
  package var silentVoters: Set<String>
  var restart: RestartCheck?
}

/// Which voters have had the time to notice that this region was restored by a moment when its elector started. No lineage mark
/// shows such a restore, but a region that stays reachable resends what this one lacks. A value without I/O.
struct RestartCheck: Sendable {
  /// Streams have reconnected by then, and the audit has begun a new pass.
  static let settlingMs: Int64 = 60_000

  /// Automatic failover was enabled for any other namespace after the start, when its copies had been compared.
  private let inherited: Set<NamespaceName>
  private let settledAt: BootTime
  private var heard: Set<String> = []
  private var heardLate: Set<String> = []

  init(withVotesOn namespaces: Set<NamespaceName>, at start: BootTime) {
    (inherited, settledAt) = (namespaces, start + Self.settlingMs)
  }

  mutating func note(answering voters: Set<String>, at now: BootTime) {
    heard.formUnion(voters)
    if now >= settledAt { heardLate.formUnion(voters) }
  }

  func voters(satisfiedWith namespace: NamespaceName) -> Set<String> {
    inherited.contains(namespace) ? heardLate : heard
  }
}

/// Where a broker's successive electors publish their leases, tasks and decisions. Thread-safe.
final class ElectorBoard: Sendable {
  typealias TaskHandler = @Sendable (NamespaceName, ElectionTask<NamespaceHome>) -> Void

  private struct State {
    var view: ElectorView?
    var isCurrent: @Sendable () -> Bool = { false }
    var observers: [@Sendable () -> Void] = []
    var handlers: [TaskHandler] = []
    var counts: [String: Int] = [:]
    var takeovers: [NamespaceName: (sinceMs: Int64, problem: String?)] = [:]
  }

  let notes: NIOLockedValueBox<VoterNotes> = NIOLockedValueBox(VoterNotes())
  private let context: BrokerContext
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(context: BrokerContext) { self.context = context }

  /// Nil as soon as the elector's tenure has ended, which the elector itself notices only at its next event.
  var view: ElectorView? {
    let (view, isCurrent) = state.withLockedValue { ($0.view, $0.isCurrent) }
    return isCurrent() ? view : nil
  }

  var decisionCounts: [String: Int] { state.withLockedValue { $0.counts } }

  func observeView(_ observer: @escaping @Sendable () -> Void) {
    state.withLockedValue { $0.observers.append(observer) }
  }
  func handleTasks(_ handler: @escaping TaskHandler) { state.withLockedValue { $0.handlers.append(handler) } }

  /// Releases the observers and handlers, which usually refer to the elector.
  func close() { state.withLockedValue { ($0.observers, $0.handlers) = ([], []) } }

  /// Tells the observers if the view has changed.
  func show(_ view: ElectorView?, while isCurrent: @escaping @Sendable () -> Bool) {
    let observers: [@Sendable () -> Void] = state.withLockedValue { state in
      state.isCurrent = isCurrent
      guard let old = exchange(&state.view, with: view) else { return view == nil ? [] : state.observers }
      guard let view else { return state.observers }
      return view.leases.differs(from: old.leases) || view.silentVoters != old.silentVoters ? state.observers : []
    }
    for observer in observers { observer() }
  }

  func assign(_ task: ElectionTask<NamespaceHome>, in namespace: NamespaceName) {
    for handler in state.withLockedValue({ $0.handlers }) { handler(namespace, task) }
  }

  /// Counts a decision, and writes it to the log and the audit log.
  func announce(_ decision: ElectionDecision, in namespace: NamespaceName) {
    state.withLockedValue { $0.counts[decision.kind, default: 0] += 1 }
    let level: Logger.Level =
      switch decision {
      case .voteLost, .overlapped: .error
      case .voted, .elected, .promoted, .steppedDown, .excluded, .overruled, .withheld, .observed, .moveFailed: .warning
      default: .info
      }
    context.logger.log(
      level: level, "automatic failover decision", metadata: ["namespace": "\(namespace)", "decision": "\(decision)"])
    context.configuration.doorkeeper.audit?.record(
      Principal(), "decide the automatic failover of \(namespace)", .allowed, decision.description)
  }

  // MARK: Takeovers

  func voteChanged(_ vote: NamespaceVote?, in namespace: NamespaceName) {
    state.withLockedValue {
      $0.takeovers[namespace] =
        vote?.mandate.takeover == nil ? nil : $0.takeovers[namespace] ?? (WallClock.nowMs(), nil)
    }
  }

  func noteTakeoverProblem(_ problem: String?, in namespace: NamespaceName) {
    state.withLockedValue { $0.takeovers[namespace]?.problem = problem }
  }

  /// What every broker can say about a vote.
  func state(of namespace: NamespaceName, _ vote: NamespaceVote) -> AutoFailoverState {
    var result: AutoFailoverState = AutoFailoverState(
      namespace: namespace.description, voter: context.policies.localCluster, vote: vote)
    if let takeover = state.withLockedValue({ $0.takeovers[namespace] }) {
      result.takeover?.sinceMs = takeover.sinceMs
      result.takeover?.problem = takeover.problem
    }
    notes.withLockedValue { $0.complete(&result, of: namespace) }
    return result
  }
}
