import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth
import Statistics
import Verification

/// The admin API of a region that replicates `public/default` to its peers, in memory.
final class FakeRegion: AdminTransport {
  struct State {
    var home = NamespaceHome()
    var isDown = false
    var tlsURL = ""
    /// The copy of its only subscription, before and after a failover begins.
    var copies: (before: SubscriptionCopyStats, after: SubscriptionCopyStats)?
    var losesActivationAnswer = false
    /// What the next requests for facts report as unchecked.
    var unchecked: [Int] = []
    var inspectionProblems: [String] = []
    var methods: Set<String> = []
  }

  let name: String
  let state = NIOLockedValueBox(State())
  private let peers: [String]
  private let incarnation: UInt64

  init(_ name: String, peers: [String] = [], incarnation: UInt64 = 1) {
    (self.name, self.peers, self.incarnation) = (name, peers, incarnation)
  }

  var endpoint: RegionEndpoint {
    RegionEndpoint(name: name, adminURL: "http://\(name).invalid", identity: AdminIdentity(over: self))
  }
  var home: NamespaceHome { state.withLockedValue { $0.home } }
  var methods: Set<String> { state.withLockedValue { $0.methods } }

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    do {
      return try state.withLockedValue { state in
        guard let answer = try answer(request, &state) else { return .init(status: 404, body: []) }
        return .init(status: 200, body: try PolicyJSON.encode(answer))
      }
    } catch {
      throw .unreachable(url: endpoint.adminURL, reason: "no answer")
    }
  }

  private func answer(_ request: AdminTransportRequest, _ state: inout State) throws -> (any Encodable)? {
    state.methods.insert(request.method)
    if state.isDown { throw CancellationError() }
    let path = request.target.prefix { $0 != "?" }
    switch path.split(separator: "/").last ?? "" {
    case "runtime": return ["clusterName": name]
    case "public": return TenantInfo()
    case "default": return NamespacePolicies()
    case "reports":
      return MeshReports(LagReport(region: name, incarnation: incarnation, asOfMs: 0, links: [], namespaces: []))
    case "verify":
      var listing = VerifyListing(origin: MessageOrigin(region: name, incarnation: incarnation), clusters: peers)
      (listing.destinations, listing.topics) = (peers, [try TopicName("persistent://public/default/t")])
      return listing
    case "facts":
      var topic = FailoverFacts.Topic(name: "t")
      (topic.isReplicated, topic.hasRetention) = (!peers.isEmpty, true)
      if let copy = state.home.transition == nil ? state.copies?.before : state.copies?.after {
        topic.subscriptions = [.init(name: "s", isReplicated: true, copy: copy)]
      }
      var facts = FailoverFacts(topics: [topic], clients: [], problems: state.inspectionProblems)
      if !state.unchecked.isEmpty {
        (facts.problems, facts.uncheckedTopics) = (["unchecked topics"], state.unchecked.removeFirst())
      }
      return facts
    case "decide":
      let decision = try PolicyJSON.decode(FailoverDecision.self, from: request.body ?? [], what: "decision")
      if state.home <= decision.basedOn { state.home = decision.home }
      if state.losesActivationAnswer, state.home.region == name { throw CancellationError() }
    case "settle":
      state.home = max(state.home, try PolicyJSON.decode(NamespaceHome.self, from: request.body ?? [], what: "home"))
    case "audit": return CopyCheck(to: peers[0])
    case "failover": break
    default: return nil
    }
    let address = BrokerAddress(
      serviceURL: "pulsar://\(name).invalid:6650", serviceURLTLS: state.tlsURL, webServiceURL: "", webServiceURLTLS: "")
    let own = FailoverState(
      namespace: "public/default", region: name, home: state.home, address: address, destinations: peers)
    if path == "/meridian/v1/failover" { return [own] }
    return own
  }
}
