import AdminClient
import Broker
import Catalog
import EventLoops
import Failover
import Inputs

/// Reads the certificates at the region's public address. A load balancer passes TLS through, so its clients get these.
/// Thread-safe.
package final class CertificateNameWatch: Sendable {
  private struct State: Sendable {
    var isNeeded: Bool = false
    var names: [HostPort: [String]] = [:]
  }

  package static let interval: TimeAmount = .seconds(5)
  /// They keep the region's report small.
  private static let limits: (hosts: Int, names: Int) = (32, 20)

  private let broker: Broker
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  package init(of broker: Broker) { self.broker = broker }

  /// By the last probe. Nil if there is nothing to report.
  package func publicHosts(serving shared: [SharedAddress]) -> [PublicHost]? {
    let names: [HostPort: [String]] = state.withLockedValue { state in
      state.isNeeded = !shared.isEmpty
      return state.names
    }
    let isConfigured: Bool = broker.configuration.publicAddress != nil
    guard isConfigured || !shared.isEmpty else { return nil }
    let address: BrokerAddress = broker.failover.address
    let all: [PublicHost] = [(address.serviceURLTLS, true), (address.serviceURL, false)].flatMap { url, isTLS in
      PortProbe.endpoints(of: url).map { endpoint -> PublicHost in
        let host: HostPort = HostPort(host: endpoint.host, port: endpoint.port)
        let missing: [String]? = names[host].map { seen in
          shared.lazy.filter { !$0.isCovered(by: seen) }.prefix(Self.limits.names).map(\.host)
        }
        return PublicHost("\(host)", isConfigured: isConfigured, isTLS: isTLS, missingNames: missing)
      }
    }
    return Array(all.prefix(Self.limits.hosts))
  }

  /// Connects only while a namespace has a shared address.
  package func refresh(on loop: any EventLoop) async {
    var names: [HostPort: [String]] = [:]
    if state.withLockedValue({ $0.isNeeded }) { names = await presentedNames(on: loop) }
    state.withLockedValue { $0.names = names }
  }

  /// By a new probe, for an address that need not be stored yet.
  package static func probe(for shared: SharedAddress, by broker: Broker, on loop: any EventLoop) async -> [PublicHost]?
  {
    let watch: CertificateNameWatch = CertificateNameWatch(of: broker)
    watch.state.withLockedValue { $0.isNeeded = true }
    await watch.refresh(on: loop)
    return watch.publicHosts(serving: [shared])
  }

  private func presentedNames(on loop: any EventLoop) async -> [HostPort: [String]] {
    var address: BrokerAddress = broker.failover.address
    address.serviceURL = ""
    let probes: [AddressProbe] = (try? AddressProbe.all(of: address, server: broker.configuration.tls)) ?? []
    let found: [[String]?] = await probes.concurrentMap { await $0.certificateNames(on: loop) }
    var names: [HostPort: [String]] = [:]
    for (probe, seen) in zip(probes, found) { names[probe.endpoint] = seen }
    return names
  }
}
