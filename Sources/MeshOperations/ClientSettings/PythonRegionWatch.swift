/// Python source that moves a client off a silent host. The library cannot shorten its keep-alive interval, so by itself it
/// notices dropped packets only after up to a minute.
struct PythonRegionWatch: Sendable {
  /// Each URL that answers 200 while its region is active, with the service URL that it vouches for.
  private var probes: [(url: String, serviceURL: String)] = []

  /// Nil if a region has no HTTP address.
  init?(of hosts: [RegionHost], path: String) {
    for host in hosts {
      guard let web = host.web else { return nil }
      guard !probes.contains(where: { $0.url == web.url + path }) else { continue }
      // A probe on another machine says nothing about one host.
      let isLocal: Bool = web.address.host == host.service.address.host
      let served: [RegionHost] = hosts.filter { $0.region == host.region && (!isLocal || $0.web == web) }
      probes.append((web.url + path, served.map(\.service).url))
    }
  }

  /// Defines `ActiveRegion`. The arguments are Python expressions.
  func source(url: String, trust: String?, authentication: String?) -> String {
    let hosts: [String] = probes.map {
      "        \(SourceText.quoted($0.url)):\n            \(SourceText.quoted($0.serviceURL)),"
    }
    let context: String = trust.map { "ssl.create_default_context(cafile=\($0))" } ?? "None"
    return """
      import faulthandler, logging, ssl, threading, urllib.request
      # Moves the client when its host is silent or another region is active. It needs pulsar-client 3.13 or later.
      class ActiveRegion(pulsar.ServiceInfoProvider):
          hosts = {
      \(hosts.joined(separator: "\n"))
          }
          url = \(url)
          kept = []  # Client.close() crashes the interpreter if it drops the last reference to a provider.
          def is_active(self, probe):
              before = self.failures.pop(probe, None)
              try:
                  tls = \(context)
                  with urllib.request.urlopen(probe, timeout=1, context=tls):
                      return True
              except Exception as error:
                  if getattr(error, "code", None) != 503:
                      self.failures[probe] = getattr(error, "reason", error)
                      if str(self.failures[probe]) != str(before):
                          logging.getLogger("ActiveRegion").warning("failed to probe %s: %s", probe, error)
                  return False
          def find(self):
              current = [probe for probe, url in self.hosts.items() if url == self.url]
              if any(map(self.is_active, current)):
                  return self.url
              for probe, url in self.hosts.items():
                  if probe not in current and self.is_active(probe):
                      return self.url if any(map(self.is_active, current)) else url
              # The standbys hold lookups until the election. Retries at a dead host would only back off.
              is_dead = any(isinstance(self.failures.get(probe), (ConnectionError, ssl.SSLEOFError)) for probe in current)
              return ActiveRegion.url if is_dead else self.url
          def service(self, url):
              self.url, authentication = url, \(authentication ?? "None")
              return pulsar.ServiceInfo(url, authentication, \(trust ?? "None"))
          def initial_service_info(self):
              self.failures, self.closed = {}, threading.Event()
              return self.service(self.find())
          def initialize(self, update):
              self.kept.append(self)
              threading.Thread(target=self.watch, args=[update], daemon=True).start()
          def watch(self, update):
              while not self.closed.wait(1):
                  if (url := self.find()) != self.url and not self.closed.is_set():
                      self.switch(update, self.service(url))
          def switch(self, update, service):
              # pulsar-client 3.13 can deadlock here if you use send_async, which stops all Python threads. The process
              # then prints their stacks and exits with status 1, so that it can be restarted. A shared address avoids this.
              faulthandler.dump_traceback_later(20, exit=True, file=2)
              try:
                  update(service)
              finally:
                  faulthandler.cancel_dump_traceback_later()
          def close(self):
              self.closed.set()
      """
  }
}
