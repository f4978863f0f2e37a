import Catalog
import EventLoops
import LinkWire
import Statistics
import Topics

/// Decides which links get a canary, and runs their senders while this broker is the region's leader. Thread-safe.
final class LinkCanaries: Sendable {
  private struct State {
    var host: (any CanaryHost)?
    var senders: [String: (sender: CanarySender, task: Task<Void, Never>)] = [:]
    var destinations: (revision: UInt64, regions: Set<String>)?
  }

  private let policies: PolicyStore
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(policies: PolicyStore) { self.policies = policies }

  func use(_ host: any CanaryHost) { state.withLockedValue { $0.host = host } }

  func stop() {
    let tasks: [Task<Void, Never>] = state.withLockedValue { state in
      state.host = nil
      return state.senders.values.map(\.task)
    }
    for task in tasks { task.cancel() }
  }

  /// The direct destinations whose canary is enabled.
  var destinations: Set<String> {
    let revision: UInt64 = policies.revision
    let selection: CanarySelection = policies.cachedCanaries
    guard !selection.isEmpty else { return [] }
    if let known = state.withLockedValue({ $0.destinations }), known.revision == revision { return known.regions }
    let regions: Set<String> = policies.directDestinations().filter(selection.includes)
    state.withLockedValue { $0.destinations = (revision, regions) }
    return regions
  }

  /// Starts the senders that are missing. Each one stops by itself.
  func startSenders(of service: ReplicationService, isLeader: @escaping @Sendable () -> Bool) {
    for remote in destinations.sorted() {
      let link: Link = service.link(to: remote)
      let isWanted: @Sendable () -> Bool = { [self] in
        isLeader() && service.existingLink(to: remote) === link && reasonToSkip(link) == nil
      }
      guard isWanted() else { continue }
      state.withLockedValue { state in
        guard let host = state.host, state.senders[remote] == nil else { return }
        let sender: CanarySender = CanarySender(on: link, host: host, while: isWanted)
        let task: Task<Void, Never> = Task(on: link.eventLoop) {
          await sender.run()
          self.state.withLockedValue { $0.senders[remote] = nil }
        }
        state.senders[remote] = (sender, task)
      }
    }
  }

  /// Nil if the link's canary is disabled.
  func status(of link: Link, isIndirect: Bool) -> CanaryStatus? {
    guard policies.cachedCanaries.includes(link.remote) else { return nil }
    guard let reason = reasonToSkip(link) else {
      return state.withLockedValue { $0.senders[link.remote] }?.sender.status
        ?? CanaryStatus(problem: CanaryState.noResult)
    }
    var status: CanaryStatus = CanaryStatus(
      problem: isIndirect ? "\(link.remote) is reached through relays; use the canary of each link on the path" : reason
    )
    status.isSkipped = true
    return status
  }

  /// The results of the canaries that this broker sends.
  func results(of service: ReplicationService) -> [String: CanaryStatus] {
    state.withLockedValue { $0.senders }.keys.reduce(into: [:]) { results, remote in
      let status: CanaryStatus? = service.existingLink(to: remote).flatMap { self.status(of: $0, isIndirect: false) }
      if status?.hasResult == true { results[remote] = status }
    }
  }

  private func reasonToSkip(_ link: Link) -> String? {
    guard destinations.contains(link.remote) else { return "no namespace or topic is replicated over this link" }
    guard policies.cachedPauses[ReplicationPause.Scope(to: link.remote)] == nil else { return "the link is paused" }
    guard let channel = link.lastChannel, !channel.capabilities.contains(.canary) else { return nil }
    return channel.remoteIncarnation == nil
      ? "the link uses the Apache Pulsar protocol, which has no canary"
      : "\(link.remote) runs an earlier release without canary support"
  }
}

extension ReplicationService: CanarySource {
  package func sendCanaries(from host: any CanaryHost) { canaries.use(host) }

  /// The results of the canaries that this broker sends, by destination.
  package var canaryResults: [String: CanaryStatus] { canaries.results(of: self) }
}
