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

    package init() {}
  }

  private struct State {
    var perAddress: [String: Int] = [:]
    var active = 0
    var accepted = 0
    var rejected = 0
  }

  let options: Options
  let watch: RegionWatch
  let brokerTLS: TLSContext?
  let logger: Logger
  private let state = NIOLockedValueBox(State())

  package init(_ options: Options, watch: RegionWatch, brokerTLS: TLSContext?, logger: Logger) {
    (self.options, self.watch, self.brokerTLS, self.logger) = (options, watch, brokerTLS, logger)
  }

  package func listen(host: String, port: Int, tls: TLSContext?, group: any EventLoopGroup) async throws -> Listener {
    // The header comes in the clear, before the handshake.
    let (first, later) = options.expectsHeader ? (TLSContext?.none, tls) : (tls, nil)
    return try await Listener.bind(host: host, port: port, group: group, tls: first) {
      ProxySession(self, $0, tlsAfterHeader: later)
    }
  }

  /// Counts a client in unless it is one too many.
  func admit(_ address: String) -> Bool {
    state.withLockedValue { state in
      let limit = options.maximumConnectionsPerAddress
      guard state.active < options.maximumConnections, limit <= 0 || state.perAddress[address, default: 0] < limit
      else { return false }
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

  /// In Prometheus' format.
  var metrics: String {
    state.withLockedValue {
      [
        ("active_connections", "gauge", $0.active), ("new_connections_total", "counter", $0.accepted),
        ("rejected_connections_total", "counter", $0.rejected),
      ]
    }.map { "# TYPE pulsar_proxy_\($0) \($1)\npulsar_proxy_\($0) \($2)\n" }.joined()
  }
}
