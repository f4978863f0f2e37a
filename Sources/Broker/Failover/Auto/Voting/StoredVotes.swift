import Catalog
import Election
import EventLoops
import MetadataStore
import Telemetry

/// The votes in the region's metadata store, as this broker last saw them. Thread-safe.
///
/// A vote that cannot be read counts as lost: see ``StoredVote/isLost``. It still requires a lease, and never gets one.
package final class StoredVotes: Sendable {
  package typealias Observer = @Sendable (NamespaceName, NamespaceVote?) -> Void

  /// A vote, and the version of its key.
  struct Entry: Sendable {
    var vote: NamespaceVote
    var version: MetadataVersion
  }

  private struct State {
    var votes: [NamespaceName: NamespaceVote] = [:]
    /// Of deleted keys too: answers overtake each other, and an older one must not bring a vote back.
    var versions: [NamespaceName: MetadataVersion] = [:]
    var restorations: Int = 0
    /// The broker's session in which each vote was last read for a topic.
    var sessions: [NamespaceName: String] = [:]
  }

  private let voter: String
  private let metadata: any MetadataStore
  private let logger: Logger
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  /// Locked from a change until all have been told, which keeps the calls in order.
  private let observers: NIOLockedValueBox<[Observer]> = NIOLockedValueBox([])

  init(of voter: String, in metadata: any MetadataStore, logger: Logger) {
    (self.voter, self.metadata, self.logger) = (voter, metadata, logger)
  }

  package func vote(of namespace: NamespaceName) -> NamespaceVote? { state.withLockedValue { $0.votes[namespace] } }

  package var all: [NamespaceName: NamespaceVote] { state.withLockedValue { $0.votes } }

  package var isEmpty: Bool { state.withLockedValue { $0.votes.isEmpty } }

  /// Nil if there is no vote.
  func version(of namespace: NamespaceName) -> MetadataVersion? {
    state.withLockedValue { $0.votes[namespace] == nil ? nil : $0.versions[namespace] }
  }

  /// Call it before the broker starts. `observer` gets the first votes and each change, on any thread, and may read the votes.
  package func observe(_ observer: @escaping Observer) { observers.withLockedValue { $0.append(observer) } }

  /// Reads the store. The observers have been told when it returns.
  @discardableResult
  package func refresh(_ namespace: NamespaceName) async throws -> NamespaceVote? {
    let known: MetadataVersion? = version(of: namespace)
    if let record = try await metadata.get(VoteKeys.key(of: namespace)) {
      apply(decode(record), of: namespace, version: record.version)
    } else if let known {
      apply(nil, of: namespace, version: known)
    }
    return vote(of: namespace)
  }

  /// Reads a known vote again, unless that was done in this session. A takeover does not wait for a broker without a
  /// session, so such a broker may have missed a promise.
  func refresh(_ namespace: NamespaceName, oncePer session: String) async throws {
    guard state.withLockedValue({ $0.votes[namespace] != nil && $0.sessions[namespace] != session }) else { return }
    try await refresh(namespace)
    state.withLockedValue { $0.sessions[namespace] = session }
  }

  /// Reads all votes from the store.
  @discardableResult
  func load() async throws -> [NamespaceName: Entry] {
    let restorations: Int = metadata.restorations
    let known: [NamespaceName: MetadataVersion] = state.withLockedValue { state in
      if state.restorations != restorations {
        (state.versions, state.restorations) = (
          state.votes.mapValues { _ in MetadataVersion(rawValue: 0) }, restorations
        )
      }
      return state.versions
    }
    var entries: [NamespaceName: Entry] = [:]
    for record in try await metadata.list(prefix: VoteKeys.prefix) {
      guard let namespace = VoteKeys.namespace(of: record.key) else { continue }
      let vote: NamespaceVote = decode(record)
      entries[namespace] = Entry(vote: vote, version: record.version)
      apply(vote, of: namespace, version: record.version)
    }
    for (namespace, version) in known.sorted(by: { $0.key < $1.key }) where entries[namespace] == nil {
      apply(nil, of: namespace, version: version)
    }
    return entries
  }

  /// Follows the store until the task is cancelled.
  func follow() async {
    while !Task.isCancelled {
      await logger.attempt("watch failover votes", level: .debug) {
        let events: AsyncStream<MetadataEvent> = try await metadata.watch(prefix: VoteKeys.prefix)
        try await load()
        for await event in events { try await take(event) }
      }
      await pauseUnlessCancelled(for: .milliseconds(200))
    }
  }

  /// Takes a vote that was read or written.
  /// - Parameter version: for a deletion, at least that of the deleted vote.
  func apply(_ vote: NamespaceVote?, of namespace: NamespaceName, version: MetadataVersion) {
    observers.withLockedValue { observers in
      let isNews: Bool = state.withLockedValue { state in
        if let known = state.versions[namespace], vote == nil ? version < known : version <= known { return false }
        state.versions[namespace] = version
        if vote == nil { state.sessions[namespace] = nil }
        return exchange(&state.votes[namespace], with: vote) != nil || vote != nil
      }
      guard isNews else { return }
      for observer in observers { observer(namespace, vote) }
    }
  }

  private func take(_ event: MetadataEvent) async throws {
    guard let namespace = VoteKeys.namespace(of: event.key) else { return }
    if event.kind == .delete { return apply(nil, of: namespace, version: event.version) }
    if version(of: namespace).map({ $0 < event.version }) ?? true { try await refresh(namespace) }
  }

  private func decode(_ record: MetadataRecord) -> NamespaceVote {
    do {
      return try VoteCoding.decode(record.value, of: voter)
    } catch {
      logger.error(
        "failed to read a failover vote; it counts as lost", metadata: ["key": record.key, "reason": "\(error)"])
      return VoteCoding.unreadable(of: voter)
    }
  }
}
