import AdminClient
import Catalog
import EventLoops
import Failover
import MeshOperations

@testable import Election

/// The admin APIs of us, eu and two witnesses, with real electors. Every request lets half a second pass for them.
final class FakeVoters: Sendable {
  struct State {
    var electors: [String: Elector<NamespaceHome>] = [:]
    var now = BootTime(milliseconds: 1_000_000)
    var down: Set<String> = []
    /// These answer the operator, but no other voter.
    var unlinked: Set<String> = []
    var quorum: ReplicationQuorum? = ReplicationQuorum(regions: 2)
    /// After so many orders, the operator's machine loses its network.
    var ordersLeft = Int.max
    var hasNeededLease = false
    var replicatingSubscriptions: Set<String> = []

    func vote(of name: String) -> AutoFailoverState? {
      guard let elector = electors[name], let status = elector.status(of: "public/default") else { return nil }
      var state = AutoFailoverState(namespace: "public/default", voter: name, vote: status.vote)
      state.silentVoters = status.silentVoters
      if elector.leases.permit(for: state.namespace, at: now) != nil { state.leaseLeftMs = 1000 }
      return state
    }

    mutating func pass(ticks: Int) {
      for _ in 0..<ticks {
        now = now + ElectionTiming.tick
        for name in electors.keys.sorted() {
          deliver(.tick, to: name)
          deliver(.report(namespace: "public/default", .close(standby: name == "us" ? "eu" : "us")), to: name)
          if vote(of: name)?.needsLease == true { hasNeededLease = true }
        }
      }
    }

    /// Returns the voter's refusal, if any.
    @discardableResult
    mutating func deliver(_ event: ElectionEvent<NamespaceHome>, to voter: String) -> ElectionDecision.Refusal? {
      var (queue, refusal) = ([(voter, event)], ElectionDecision.Refusal?.none)
      while !queue.isEmpty {
        let (name, event) = queue.removeFirst()
        guard !down.contains(name) else { continue }
        for action in electors[name]?.handle(event, at: now) ?? [] {
          switch action {
          case .store: queue.append((name, .stored))
          case .send(let message, let other):
            if unlinked.isDisjoint(with: [name, other]) { queue.append((other, .received(message, from: name))) }
          case .perform(let namespace, .catchUp(let standby, let ticket)):
            queue.append((name, .report(namespace: namespace, .caughtUp(standby: standby, ticket))))
          case .perform(let namespace, .promote(let mandate, let term, _)):
            queue.append((name, .report(namespace: namespace, .promoted(term: term, mandate.home))))
          case .audit(_, .refused(let reason)): refusal = reason
          default: break
          }
        }
      }
      return refusal
    }
  }

  private struct Door: AdminTransport {
    let name: String
    let region: FakeRegion?
    let state: NIOLockedValueBox<State>

    func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
      do {
        let isReachable = state.withLockedValue { state in
          state.pass(ticks: 2)
          return !state.down.contains(name) && state.ordersLeft > 0
        }
        guard isReachable else { throw CancellationError() }
        let vote = state.withLockedValue { $0.vote(of: name) }
        let answer: (any Encodable)?
        switch request.target.split(separator: "/").last ?? "" {
        case "witness": answer = region == nil ? ["name": name] : nil
        case "auto" where request.method == "POST": answer = try obey(request)
        case "auto":
          guard let vote else { return .init(status: 404, body: []) }
          answer = vote
        case "replicateSubscriptions":
          answer = state.withLockedValue { $0.replicatingSubscriptions.insert(name).inserted }
        case "default":
          var policies = NamespacePolicies()
          if state.withLockedValue({ $0.replicatingSubscriptions.contains(name) }) {
            policies.replicateSubscriptions = true
          }
          policies.replicationQuorum = state.withLockedValue { $0.quorum }
          answer = policies
        default:
          guard let response = try await region?.send(request) else { return .init(status: 404, body: []) }
          guard request.target.hasSuffix("default/failover") else { return response }
          var own = try PolicyJSON.decode(FailoverState.self, from: response.body, what: "state")
          own.auto = vote
          answer = own
        }
        guard let answer else { return .init(status: 404, body: []) }
        return .init(status: 200, body: try PolicyJSON.encode(answer))
      } catch {
        throw .unreachable(url: name, reason: "no answer")
      }
    }

    private func obey(_ request: AdminTransportRequest) throws -> AutoFailoverAnswer {
      let order = try PolicyJSON.decode(AutoFailoverOrder.self, from: request.body ?? [], what: "order")
      let command: ElectionCommand<NamespaceHome>
      switch (order.action, order.policy) {
      case (.enable, let policy?):
        command = .enable(
          Mandate(
            holder: order.region ?? "", policy: policy, home: order.home ?? NamespaceHome(), after: order.afterTerm ?? 0
          ))
      case (.configure, let policy?): command = .configure(policy)
      case (.takeOver, _): command = .takeOver(acceptsLoss: false)
      case (.overrule, _): command = .overrule
      case (.forget, _): command = .forget
      default: throw CancellationError()
      }
      return state.withLockedValue { state in
        state.ordersLeft -= 1
        let refusal = state.deliver(.command(namespace: "public/default", command), to: name)
        return AutoFailoverAnswer(refusal: refusal, state: state.vote(of: name))
      }
    }
  }

  let state = NIOLockedValueBox(State())
  let data = ["us": FakeRegion("us", peers: ["eu"]), "eu": FakeRegion("eu", peers: ["us"])]
  let regions: RegionSet

  init() {
    var endpoints: [RegionEndpoint] = []
    for (run, name) in ["us", "eu", "w", "w2"].enumerated() {
      state.withLockedValue {
        $0.electors[name] = Elector(
          name: name, run: UInt64(run + 1), stored: [:], leadsUntil: .distantFuture, now: $0.now)
      }
      let door = Door(name: name, region: data[name], state: state)
      endpoints.append(
        RegionEndpoint(name: name, adminURL: "http://\(name).invalid", identity: AdminIdentity(over: door)))
    }
    regions = RegionSet(endpoints, group: MultiThreadedEventLoopGroup.singleton)
  }

  func change(_ body: (inout State) -> Void) { state.withLockedValue(body) }
  func vote(of name: String) -> AutoFailoverState? { state.withLockedValue { $0.vote(of: name) } }
}
