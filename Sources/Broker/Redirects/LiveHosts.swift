import Catalog
import EventLoops
import Inputs
import Ownership

/// Which hosts of the regions' public addresses answered this broker's last probe. Thread-safe.
package final class LiveHosts: Sendable {
  private let results: NIOLockedValueBox<[HostPort: Bool]> = NIOLockedValueBox([:])

  /// A host that has not been probed is absent.
  var answers: [HostPort: Bool] { results.withLockedValue { $0 } }

  package func note(_ host: HostPort, answers: Bool) { results.withLockedValue { $0[host] = answers } }

  package func forgetAll(but hosts: Set<HostPort>) {
    results.withLockedValue { $0 = $0.filter { hosts.contains($0.key) } }
  }
}

extension Broker {
  /// The addresses from which lookups choose one host.
  package var lookupAddresses: Set<BrokerAddress> {
    let homes: [NamespaceHome] = policies.replicatedNamespaces().map(resolver.home(of:)).filter { $0.region != nil }
    guard !homes.isEmpty else { return [] }
    let own: [BrokerAddress] = [initialConfiguration.publicAddress].compactMap { $0 }
    let all: [BrokerAddress] = own + homes.compactMap(\.address)
    // With one host there is no choice, except behind a proxy, where a client can stay at its own address.
    return Set(all.filter { $0.urls.prefix(2).contains { $0.contains(",") } } + (ownership == nil ? [] : own))
  }

  /// Signalled when a namespace changes.
  package var namespaceChanges: ChangeSignal { homeExchange.changes }
}
