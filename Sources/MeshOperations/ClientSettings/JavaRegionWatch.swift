/// Java source that keeps a client at one live host, in the active region if there is one.
///
/// With a list of hosts, the library fails the schema downloads that go to a dead one. Its `AutoClusterFailover` always
/// starts at the primary, waits 30 seconds for dropped packets, and takes a frozen process for a live one.
struct JavaRegionWatch {
  private let settings: ClientSettings

  init(_ settings: ClientSettings) { self.settings = settings }

  var imports: [String] {
    ["java.io.*", "java.net.*"]
      + (usesTLS ? ["java.security.KeyStore", "java.security.cert.CertificateFactory", "javax.net.ssl.*"] : [])
  }

  private var usesTLS: Bool { settings.trustFile != nil }

  /// Defines the local class `ActiveRegion`.
  var source: String {
    let hosts: [String] = settings.activeHostsFirst.map { (host: RegionHost) -> String in
      let probe: String = host.web.map { SourceText.quoted($0.url + settings.probePath) } ?? "null"
      return "        {\(SourceText.quoted(host.service.url)), \(probe)},"
    }
    let timeout: Int = settings.timeouts.connectSeconds * 1000
    return """
      // Starts at a live host, and moves the client when that host is lost or another region is active.
      class ActiveRegion implements ServiceUrlProvider {
          final String[][] hosts = {
      \(hosts.joined(separator: "\n"))
          };
          volatile String[] current = hosts[0];
          volatile boolean closed;
      \(constructor)
          String[] find() {
              if (isActive(current)) return current;
              for (String[] host : hosts)
                  if (host != current && isActive(host) && isUp(host)) return isActive(current) ? current : host;
              if (isUp(current)) return current;
              for (String[] host : hosts) if (host != current && isUp(host)) return host;
              return current;
          }
          boolean isActive(String[] host) {
              if (host[1] == null) return false;
              try {
                  URLConnection http = URI.create(host[1]).toURL().openConnection();\
      \(usesTLS ? "\n            if (http instanceof HttpsURLConnection) ((HttpsURLConnection) http).setSSLSocketFactory(tls);" : "")
                  http.setConnectTimeout(\(timeout));
                  http.setReadTimeout(\(timeout));
                  try (InputStream body = http.getInputStream()) { return body.readAllBytes().length > 0; }
              } catch (IOException error) { return false; }
          }
          boolean isUp(String[] host) {
              URI url = URI.create(host[0]);
              try (Socket socket = \(usesTLS ? "tls.createSocket()" : "new Socket()")) {
                  socket.connect(new InetSocketAddress(url.getHost(), url.getPort()), \(timeout));\
      \(usesTLS ? "\n            socket.setSoTimeout(\(timeout));\n            ((SSLSocket) socket).startHandshake();" : "")
                  return true;
              } catch (IOException | IllegalArgumentException error) { return false; }
          }
          public void initialize(PulsarClient client) {
              Thread watch = new Thread(() -> {
                  while (!closed) {
                      try {
                          Thread.sleep(1000);
                          String[] found = find();
                          if (found != current && !closed) client.updateServiceUrl(found[0]);
                          current = found;
                      } catch (Exception error) { error.printStackTrace(); }
                  }
              }, "active-region");
              watch.setDaemon(true);
              watch.start();
          }
          public String getServiceUrl() { return current[0]; }
          public void close() { closed = true; }
      }
      """
  }

  /// It throws only what building a client throws.
  private var constructor: String {
    guard let trust = settings.trustFile else { return "    ActiveRegion() { current = find(); }" }
    return """
          final SSLSocketFactory tls;
          ActiveRegion() throws PulsarClientException {
              try (InputStream file = new FileInputStream(\(SourceText.quoted(trust)))) {
                  KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
                  roots.load(null, null);
                  for (var root : CertificateFactory.getInstance("X.509").generateCertificates(file))
                      roots.setCertificateEntry("ca" + roots.size(), root);
                  TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
                  trust.init(roots);
                  SSLContext context = SSLContext.getInstance("TLS");
                  context.init(null, trust.getTrustManagers(), null);
                  tls = context.getSocketFactory();
              } catch (Exception error) { throw new PulsarClientException(error); }
              current = find();
          }
      """
  }
}
