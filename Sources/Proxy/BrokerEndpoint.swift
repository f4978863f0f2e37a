import Catalog
import Inputs
import Ownership

/// A port of a living broker. The proxy connects to nothing else, whatever a client names.
struct BrokerEndpoint: Sendable {
  let session: BrokerSession.ID
  let host: String
  let port: Int

  /// - Parameters:
  ///   - wanted: `host:port` of any listener of a broker; nil: any broker will do.
  ///   - field: which of its ports.
  static func find(_ wanted: String?, _ field: KeyPath<BrokerAddress, String>, in brokers: [BrokerSession])
    -> [BrokerEndpoint]
  {
    brokers.shuffled().compactMap { broker in
      let urls = ([broker.listeners.standard] + broker.listeners.named.values).flatMap {
        [$0.serviceURL, $0.serviceURLTLS, $0.webServiceURL, $0.webServiceURLTLS]
      }
      guard wanted.map({ name in urls.contains { $0.hasSuffix("//" + name) } }) ?? !broker.isLeaving,
        let own = try? ServiceURLText.read(
          broker.listeners.standard[keyPath: field], schemes: ListenerAddress.allSchemes
        ).endpoints.first
      else { return nil }
      return BrokerEndpoint(session: broker.id, host: own.host, port: own.port)
    }
  }
}
