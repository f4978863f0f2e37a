import Catalog
import EventLoops
import Inputs
import Ownership

/// A port of a living broker. The proxy connects to nothing else, whatever a client names.
struct BrokerEndpoint: Sendable {
  let session: BrokerSession.ID
  let host: String
  let port: Int

  /// Nil if the broker has no such port.
  init?(_ broker: BrokerSession, _ field: KeyPath<BrokerAddress, String>) {
    let url: String = broker.listeners.standard[keyPath: field]
    guard let own = try? ServiceURLText.read(url, schemes: ListenerAddress.allSchemes).endpoints.first else {
      return nil
    }
    (session, host, port) = (broker.id, own.host, own.port)
  }

  /// - Parameters:
  ///   - wanted: `host:port` or the URL of any listener of a broker; nil: any broker will do.
  ///   - field: which of its ports.
  static func find(_ wanted: String?, _ field: KeyPath<BrokerAddress, String>, in brokers: [BrokerSession])
    -> [BrokerEndpoint]
  {
    let address = wanted.flatMap { HostPort(url: $0) ?? HostPort($0, defaultPort: 6650) }
    guard wanted == nil || address != nil else { return [] }
    return Chance.shuffled(brokers).compactMap { broker in
      let urls = ([broker.listeners.standard] + broker.listeners.named.values).flatMap {
        [$0.serviceURL, $0.serviceURLTLS, $0.webServiceURL, $0.webServiceURLTLS]
      }
      guard address.map({ address in urls.contains { HostPort(url: $0) == address } }) ?? !broker.isLeaving else {
        return nil
      }
      return BrokerEndpoint(broker, field)
    }
  }
}
