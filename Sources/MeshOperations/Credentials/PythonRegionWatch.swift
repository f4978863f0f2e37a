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
      "        \(ClientLanguage.quoted($0.url)):\n            \(ClientLanguage.quoted($0.serviceURL)),"
    }
    return """
      import ssl, threading, time, urllib.error, urllib.request
      # Leaves a silent region as soon as another one is active. It needs pulsar-client 3.13 or later.
      class ActiveRegion(pulsar.ServiceInfoProvider):
          regions = {
      \(regions.joined(separator: "\n"))
          }
          closed = False
          def service(self, url):
              authentication = \(authentication)
              return pulsar.ServiceInfo(url, authentication, \(trust))
          def initial_service_info(self):
              return self.service(\(url))
          def initialize(self, update):
              threading.Thread(target=self.watch, args=[update], daemon=True).start()
          def close(self):
              self.closed = True
          def status(self, probe, tls):
              try:
                  with urllib.request.urlopen(probe, timeout=1, context=tls) as answer:
                      return answer.status
              except urllib.error.HTTPError as error:
                  return error.code
              except Exception:
                  return None
          def watch(self, update):
              tls, used = ssl.create_default_context(cafile=\(trust)), set()
              while not self.closed:
                  answers = {probe: self.status(probe, tls) for probe in self.regions}
                  active = next((probe for probe in answers if answers[probe] == 200), None)
                  if active and not self.closed:
                      if any(answers[probe] is None for probe in used):
                          update(self.service(self.regions[active]))
                          used.clear()
                      used.add(active)
                  time.sleep(0.5)
      """
  }
}
