import Catalog
import Inputs

/// Python source that moves a client off a silent region. The library cannot shorten its keep-alive interval, so by
/// itself it notices dropped packets only after up to a minute.
struct PythonRegionWatch: Sendable {
  /// Each URL that answers 200 while its region is active, with that region's service URL.
  private(set) var probes: [(url: String, serviceURL: String)] = []

  /// Nil if a region has no HTTP address.
  init?(of namespace: NamespaceName, at addresses: [BrokerAddress], usesTLS: Bool) {
    for address in addresses {
      let web: String = usesTLS && !address.webServiceURLTLS.isEmpty ? address.webServiceURLTLS : address.webServiceURL
      guard let parsed = try? ServiceURLText.read(web, schemes: ListenerAddress.allSchemes) else { return nil }
      for endpoint in parsed.endpoints {
        let base: String = "\(parsed.scheme)://\(HostText(host: endpoint.host, port: endpoint.port))"
        probes.append(
          (base + AdminPath.failover(namespace, "active"), usesTLS ? address.serviceURLTLS : address.serviceURL))
      }
    }
  }

  /// Defines `ActiveRegion`. The arguments are Python expressions.
  func source(url: String, trust: String, authentication: String) -> String {
    let regions: [String] = probes.map {
      "        \(SourceText.quoted($0.url)):\n            \(SourceText.quoted($0.serviceURL)),"
    }
    return """
      import ssl, threading, urllib.request
      # Moves the client as soon as another region is active. It needs pulsar-client 3.13 or later.
      class ActiveRegion(pulsar.ServiceInfoProvider):
          regions = {
      \(regions.joined(separator: "\n"))
          }
          url = \(url)
          kept = []  # Client.close() crashes the interpreter if it drops the last reference to a provider.
          def find(self):
              found = self.url
              for probe, url in self.regions.items():
                  try:
                      with urllib.request.urlopen(probe, timeout=1, context=self.tls):
                          return url
                  except Exception as error:
                      # The standbys hold lookups until the election. Retries in a dead region would only back off.
                      if url == self.url and isinstance(getattr(error, "reason", error), (ConnectionError, ssl.SSLEOFError)):
                          found = ActiveRegion.url
              return found
          def service(self, url):
              self.url, authentication = url, \(authentication)
              return pulsar.ServiceInfo(url, authentication, \(trust))
          def initial_service_info(self):
              self.tls, self.closed = ssl.create_default_context(cafile=\(trust)), threading.Event()
              return self.service(self.find())
          def initialize(self, update):
              self.kept.append(self)
              threading.Thread(target=self.watch, args=[update], daemon=True).start()
          def watch(self, update):
              while not self.closed.wait(1):
                  if (url := self.find()) != self.url and not self.closed.is_set():
                      update(self.service(url))
          def close(self):
              self.closed.set()
      """
  }
}
