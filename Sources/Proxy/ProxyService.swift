import Bytes
import Catalog
import EventLoops
import Ownership
import Telemetry
import Transport

/// What all connections of a proxy share. Thread-safe.
package final class ProxyService: Sendable {
  package struct Options: Sendable {
    /// Whether every connection begins with a header of the PROXY protocol.
    package var expectsHeader = false
    package var maximumConnections = 10_000
    /// 0 is no limit.
    package var maximumConnectionsPerAddress = 0
    /// Whether the web console is served, and requests for its API are forwarded.
    package var consoleEnabled: Bool = true

    package var arrivals = ArrivalLimits()

    package init() {}
  }

  private struct State {
    var perAddress: [String: Int] = [:]
    var active = 0
    var accepted = 0
    var rejected = 0
    var (commands, lookups, partitionCounts, topicLists, calls) = (0, 0, 0, 0, 0)
  }

  let options: Options
  let watch: RegionWatch
  let brokerTLS: TLSContext?
  let logger: Logger
  /// The address of each admin call that may hold much memory.
  let largeCalls = NIOLockedValueBox([String]())
  private let state = NIOLockedValueBox(State())

  package init(_ options: Options, watch: RegionWatch, brokerTLS: TLSContext?, logger: Logger) {
    (self.options, self.watch, self.brokerTLS, self.logger) = (options, watch, brokerTLS, logger)
  }

  package func listen(host: String, port: Int, tls: TLSContext?, group: any EventLoopGroup) async throws -> Listener {
    // The header comes in the clear, before the handshake.
    let (first, later) = options.expectsHeader ? (TLSContext?.none, tls) : (tls, nil)
    var connections = Connection.Options()
    (connections.arrivals, connections.startsTLS) = (options.arrivals, later != nil)
    return try await Listener.bind(host: host, port: port, group: group, tls: first, options: connections) {
      ProxySession(self, $0, isTLS: tls != nil, tlsAfterHeader: later)
    }
  }

  var brokerPort: KeyPath<BrokerAddress, String> { brokerTLS == nil ? \.serviceURL : \.serviceURLTLS }

  func connect(to broker: BrokerEndpoint, on loop: any EventLoop, for owner: any ConnectionOwner & Sendable)
    -> EventLoopFuture<Connection>
  {
    // A frozen broker accepts the connection and never answers the handshake.
    var options = Connection.Options()
    options.handshakeTimeout = .seconds(5)
    return Connection.connect(
      host: broker.host, port: broker.port, on: loop, timeout: .seconds(5), tls: brokerTLS, options: options
    ) { _ in owner }
  }

  /// Counts a client in unless it is one too many.
  func admit(_ address: String) -> Bool {
    state.withLockedValue { state in
      let limit = options.maximumConnectionsPerAddress
      guard state.active < options.maximumConnections, limit <= 0 || state.perAddress[address, default: 0] < limit
      else {
        (state.active < options.maximumConnections ? Limit.connectionsOfAddress : .connections).reached()
        return false
      }
      state.perAddress[address, default: 0] += 1
      state.active += 1
      state.accepted += 1
      return true
    }
  }

  func left(_ address: String) {
    state.withLockedValue { state in
      state.active -= 1
      state.perAddress[address] = state.perAddress[address].flatMap { $0 > 1 ? $0 - 1 : nil }
    }
  }

  func rejected() { state.withLockedValue { $0.rejected += 1 } }

  func called() { state.withLockedValue { $0.calls += 1 } }

  /// Counts the commands in what a client has sent.
  func count(_ bytes: ByteBuffer, _ tally: inout FrameTally) {
    state.withLockedValue { state in
      tally.read(bytes) { type in
        state.commands += 1
        switch type {
        case .lookup: state.lookups += 1
        case .partitionedMetadata: state.partitionCounts += 1
        case .getTopicsOfNamespace: state.topicLists += 1
        default: break
        }
      }
    }
  }

  /// In Prometheus' format.
  var metrics: String {
    let state = state.withLockedValue { $0 }
    let limits = Limit.allCases.map { "\(Limit.metric){limit=\"\($0)\"} \($0.refusals)\n" }
    return [
      ("pulsar_proxy_active_connections", state.active), ("pulsar_proxy_new_connections_total", state.accepted),
      ("pulsar_proxy_rejected_connections_total", state.rejected), ("pulsar_proxy_binary_ops_total", state.commands),
      ("pulsar_proxy_lookup_requests_total", state.lookups),
      ("pulsar_proxy_partitions_metadata_requests_total", state.partitionCounts),
      ("pulsar_proxy_get_topics_of_namespace_requests_total", state.topicLists), ("jetty_requests_total", state.calls),
      // It refuses connections, never single requests; Pulsar's dashboards ask all the same.
      ("pulsar_proxy_rejected_lookup_requests_total", 0),
      ("pulsar_proxy_rejected_partitions_metadata_requests_total", 0),
      ("pulsar_proxy_rejected_get_topics_of_namespace_requests_total", 0),
    ].map { "# TYPE \($0) \($0.hasSuffix("_total") ? "counter" : "gauge")\n\($0) \($1)\n" }.joined()
      + "# TYPE \(Limit.metric) counter\n" + limits.joined()
  }
}
