/// Java source that keeps a client at one live host, in the active region if there is one.
///
/// With a list of hosts, the library fails the schema downloads that go to a dead one. Its `AutoClusterFailover` always
/// starts at the primary, waits 30 seconds for dropped packets, and takes a frozen process for a live one.
struct JavaRegionWatch {
  private let settings: ClientSettings

  init(_ settings: ClientSettings) { self.settings = settings }

  var imports: [String] {
    let tls: [String] = [
      "java.io.ByteArrayInputStream", "java.io.File", "java.security.KeyStore", "java.security.cert.CertificateFactory",
      "javax.net.ssl.*",
    ]
    // With `java.io.*`, Pulsar's `Reader` would be ambiguous.
    return ["java.io.IOException", "java.io.InputStream", "java.net.*"] + (usesTLS ? tls : [])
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
          final java.util.Map<String, String> failures = new java.util.HashMap<>();
          ActiveRegion() { current = find(); }\(trust)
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
                  HttpURLConnection http = (HttpURLConnection) URI.create(host[1]).toURL().openConnection();\
      \(usesTLS ? "\n            if (http instanceof HttpsURLConnection) ((HttpsURLConnection) http).setSSLSocketFactory(tls());" : "")
                  http.setConnectTimeout(\(timeout));
                  http.setReadTimeout(\(timeout));
                  int status = http.getResponseCode();
                  try (InputStream body = status < 400 ? http.getInputStream() : http.getErrorStream()) {
                      if (body != null) body.readAllBytes();
                  }
                  if (status != 200 && status != 503) throw new IOException("status " + status);
                  failures.remove(host[1]);
                  return status == 200;
              } catch (Exception error) {
                  if (!error.toString().equals(failures.put(host[1], error.toString())))
                      System.getLogger("ActiveRegion").log(System.Logger.Level.WARNING, "failed to probe " + host[1] + ": " + error);
                  return false;
              }
          }
          boolean isUp(String[] host) {
              URI url = URI.create(host[0]);
              try (Socket socket = \(usesTLS ? "tls().createSocket()" : "new Socket()")) {
                  socket.connect(new InetSocketAddress(url.getHost(), url.getPort()), \(timeout));\
      \(usesTLS ? "\n            socket.setSoTimeout(\(timeout));\n            ((SSLSocket) socket).startHandshake();" : "")
                  return true;
              } catch (Exception error) { return false; }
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

  /// Connections are reused only with the same factory, so it is replaced only when the file has changed.
  private var trust: String {
    guard let file = settings.trustFile else { return "" }
    return """

          byte[] trusted;
          SSLSocketFactory factory;
          SSLSocketFactory tls() throws Exception {
              byte[] file = java.nio.file.Files.readAllBytes(new File(\(SourceText.quoted(file))).toPath());
              if (java.util.Arrays.equals(file, trusted)) return factory;
              KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
              roots.load(null, null);
              for (var root : CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(file)))
                  roots.setCertificateEntry("ca" + roots.size(), root);
              TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
              trust.init(roots);
              SSLContext context = SSLContext.getInstance("TLS");
              context.init(null, trust.getTrustManagers(), null);
              trusted = file;
              return factory = context.getSocketFactory();
          }
      """
  }
}
