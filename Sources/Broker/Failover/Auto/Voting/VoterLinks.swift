import Catalog
import Election
import EventLoops
import LinkWire
import Telemetry

/// Keeps the links to the other voters open, and sends election messages over them. Thread-safe.
///
/// The messages use a link's control connection, which no backlog, bandwidth limit or pause holds up.
final class VoterLinks: Sendable {
  private struct State {
    var voters: [NamespaceName: [String]] = [:]
    /// In how many namespaces each other voter takes part.
    var shares: [String: Int] = [:]
    var windows: [String: ElectionWindow] = [:]
    var mailboxes: [String: ElectionMailbox<VoterMessage>] = [:]
  }

  private let context: BrokerContext
  private let replication: ReplicationAccess
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(context: BrokerContext, replication: ReplicationAccess) {
    (self.context, self.replication) = (context, replication)
  }

  /// In every broker, so that the next elector has its links already. Calls must not overlap.
  func voteChanged(_ vote: NamespaceVote?, in namespace: NamespaceName) {
    let others: [String]? = vote?.mandate.policy.voters.filter { $0 != context.policies.localCluster }
    let changed: Set<String>? = state.withLockedValue { state in
      guard state.voters[namespace] != others else { return nil }
      let before: Set<String> = Set(state.shares.keys)
      for voter in others ?? [] { state.shares[voter, default: 0] += 1 }
      for voter in exchange(&state.voters[namespace], with: others) ?? [] { state.shares[voter, default: 0] -= 1 }
      state.shares = state.shares.filter { $0.value > 0 }
      return Set(state.shares.keys) == before ? nil : Set(state.shares.keys)
    }
    if let changed { (replication.replicatorFactory as? any LinkKeeper)?.keepLinks(to: changed) }
  }

  /// What the voter has not confirmed, for the reply to its message.
  func takeUnconfirmed(for voter: String) -> [VoterMessage] {
    state.withLockedValue { $0.mailboxes[voter]?.take(at: .now()) ?? [] }
  }

  /// Neither waits nor retries.
  /// - Parameter receive: gets each message of the voter's reply, on `loop`.
  func send(
    _ message: VoterMessage, to voter: String, on loop: any EventLoop,
    receive: @escaping @Sendable (VoterMessage) -> Void
  ) {
    // An elector greets former voters until it restarts.
    if case .renewal = message, state.withLockedValue({ $0.shares[voter] == nil }) { return }
    guard context.policies.cachedCluster(voter) != nil else { return }
    let items: Int = message.itemCount
    let number: Int = state.withLockedValue { $0.mailboxes[voter, default: ElectionMailbox()].add(message, at: .now()) }
    guard let messenger = replication.messenger,
      case .meridian(let capabilities) = messenger.peer(voter), capabilities.supports(.election),
      state.withLockedValue({ $0.windows[voter, default: ElectionWindow()].begin(items: items) })
    else { return }
    Task(on: loop) { [self] in
      do {
        var request: LinkElection = try ElectionCoding.encode(message)
        if let seen = context.lineage.cachedMark(of: voter) { request.seen = seen }
        let reply: LinkElection = try await messenger.request(request, to: voter)
        state.withLockedValue { $0.mailboxes[voter]?.confirm(number) }
        try await context.lineage.check(reply.seen, ofVoter: voter)
        let messages: [VoterMessage] = try ElectionCoding.decodeReply(reply, nowMs: WallClock.nowMs())
        if !messages.isEmpty { loop.execute { for message in messages { receive(message) } } }
      } catch {
        context.logger.debug("failed to send an election message", metadata: ["voter": voter, "reason": "\(error)"])
      }
      state.withLockedValue { $0.windows[voter]?.finish(items: items) }
    }
  }
}
