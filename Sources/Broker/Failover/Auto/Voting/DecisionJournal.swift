import Catalog
import Election
import EventLoops
import Failover
import MetadataStore
import Telemetry

/// The latest decisions about each namespace. They are saved in the background, for the next elector. Thread-safe.
package final class DecisionJournal: Sendable {
  package static let prefix: String = "/failover-decisions/"
  static let length: Int = 20

  private struct State {
    var decisions: [NamespaceName: [AutoFailoverState.Decision]]
    /// Of the planned failover that this voter has seen last. The record has lost it when the winner has taken over.
    var origins: [NamespaceName: String] = [:]
    var unsaved: Set<NamespaceName> = []
    var isSaving: Bool = false
  }

  private let metadata: any MetadataStore
  private let loop: any EventLoop
  private let logger: Logger
  private let state: NIOLockedValueBox<State>

  init(loadedFrom metadata: any MetadataStore, on loop: any EventLoop, logger: Logger) async throws {
    (self.metadata, self.loop, self.logger) = (metadata, loop, logger)
    var decisions: [NamespaceName: [AutoFailoverState.Decision]] = [:]
    for record in try await metadata.list(prefix: Self.prefix) {
      guard let namespace = try? NamespaceName(String(record.key.dropFirst(Self.prefix.count))) else { continue }
      // The audit log has them too, so a damaged record only shortens the history.
      decisions[namespace] = try? PolicyJSON.decode(
        [AutoFailoverState.Decision].self, from: record.value, what: "record")
    }
    state = NIOLockedValueBox(State(decisions: decisions))
  }

  /// Oldest first.
  func decisions(in namespace: NamespaceName) -> [AutoFailoverState.Decision] {
    state.withLockedValue { $0.decisions[namespace] ?? [] }
  }

  /// - Parameter move: the failover in progress.
  func add(
    _ decision: ElectionDecision, in namespace: NamespaceName, isHeld: Bool, move: NamespaceHome.Transition?
  ) {
    let origin: String? = state.withLockedValue { state in
      if case .promoted = decision { return state.origins.removeValue(forKey: namespace) ?? move?.origin }
      if decision.cause != nil { state.origins[namespace] = move?.origin }
      return move?.origin
    }
    let entry: AutoFailoverState.Decision = AutoFailoverState.Decision(
      decision, atMs: WallClock.nowMs(), isHeld: isHeld, origin: origin)
    change(namespace) { Array((($0 ?? []) + [entry]).suffix(Self.length)) }
  }

  func remove(_ namespace: NamespaceName) {
    state.withLockedValue { $0.origins[namespace] = nil }
    change(namespace) { _ in nil }
  }

  private func change(
    _ namespace: NamespaceName, _ next: ([AutoFailoverState.Decision]?) -> [AutoFailoverState.Decision]?
  ) {
    let mustSave: Bool = state.withLockedValue { state in
      let changed: [AutoFailoverState.Decision]? = next(state.decisions[namespace])
      guard exchange(&state.decisions[namespace], with: changed) != changed else { return false }
      state.unsaved.insert(namespace)
      return !exchange(&state.isSaving, with: true)
    }
    if mustSave { Task(on: loop) { await self.save() } }
  }

  /// One write at a time, so that the votes of a large failover do not wait behind its history.
  private func save() async {
    while true {
      let unsaved: Set<NamespaceName> = state.withLockedValue { state in
        state.isSaving = !state.unsaved.isEmpty
        return exchange(&state.unsaved, with: [])
      }
      guard !unsaved.isEmpty else { return }
      for namespace in unsaved.sorted() {
        let (key, latest): (String, [AutoFailoverState.Decision]) = (
          Self.prefix + namespace.description, decisions(in: namespace)
        )
        await logger.attempt("save failover decisions", level: .debug) {
          guard !latest.isEmpty else { return try await metadata.delete(key) }
          try await metadata.put(key, PolicyJSON.encode(latest))
        }
      }
    }
  }
}
