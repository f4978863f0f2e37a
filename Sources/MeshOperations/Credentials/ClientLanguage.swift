/// A Pulsar client library, with the settings that let it follow a failover.
package enum ClientLanguage: String, CaseIterable, Sendable {
  case java, python, go

  /// Source code that creates `client`, and `producer` for the variable `topic`. Python's is a module, which also runs
  /// without that variable.
  func settings(
    url: String, trustFile: String?, tokenFile: String?, timeouts: ClientTimeouts = .manual,
    watch: PythonRegionWatch? = nil
  ) -> String {
    let (url, trust, token): (String, String?, String?) = (
      Self.quoted(self == .go ? Self.repeatingHosts(of: url) : url), trustFile.map(Self.quoted),
      tokenFile.map(Self.quoted)
    )
    let lines: [String?] =
      switch self {
      case .java: Self.java(url, trust, token, timeouts)
      case .python: Self.python(url, trust, token, timeouts, watch)
      case .go: Self.go(url, trust, token, timeouts)
      }
    return lines.compactMap { $0 }.joined(separator: "\n")
  }

  private static func java(_ url: String, _ trust: String?, _ token: String?, _ timeouts: ClientTimeouts) -> [String?] {
    [
      "// Statements for a method that has a String topic. They need these imports:",
      token == nil ? nil : "// import java.nio.file.Path;",
      "// import java.util.concurrent.TimeUnit;",
      "// import org.apache.pulsar.client.api.*;",
      "PulsarClient client = PulsarClient.builder()",
      "    .serviceUrl(\(url))",
      trust.map { "    .tlsTrustCertsFilePath(\($0))\n    .enableTlsHostnameVerification(true)" },
      token.map {
        "    .authentication(\"org.apache.pulsar.client.impl.auth.AuthenticationToken\",\n        Path.of(\($0)).toUri().toString())"
      },
      "    .connectionTimeout(\(timeouts.connectSeconds), TimeUnit.SECONDS)",
      "    .maxBackoffInterval(\(timeouts.maxBackoffSeconds), TimeUnit.SECONDS)",
      "    .keepAliveInterval(\(timeouts.keepAliveSeconds), TimeUnit.SECONDS)",
      "    .build();",
      "Producer<byte[]> producer = client.newProducer().topic(topic)",
      "    .sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();",
    ]
  }

  private static func python(
    _ url: String, _ trust: String?, _ token: String?, _ timeouts: ClientTimeouts, _ watch: PythonRegionWatch?
  ) -> [String?] {
    let authentication: String? = token.map { "pulsar.AuthenticationToken(lambda: Path(\($0)).read_text().strip())" }
    let provider: String? = watch?.source(url: url, trust: trust ?? "None", authentication: authentication ?? "None")
    return [
      token == nil ? nil : "from pathlib import Path",
      "import pulsar",
      provider,
      "client = pulsar.Client(",
      provider == nil ? "    \(url)," : "    ActiveRegion(),",
      provider == nil ? trust.map { "    tls_trust_certs_file_path=\($0)," } : nil,
      trust == nil ? nil : "    tls_validate_hostname=True,",
      provider == nil ? authentication.map { "    authentication=\($0)," } : nil,
      "    connection_timeout_ms=\(timeouts.connectSeconds * 1000),",
      ")",
      "def create_producer(topic, **options):",
      "    return client.create_producer(topic, send_timeout_millis=0, block_if_queue_full=True, **options)",
      "if \"topic\" in dir():",
      "    producer = create_producer(topic)",
      "# For consumers. If the download of a message's schema fails, AvroSchema decodes with the wrong one.",
      "class CheckedAvroSchema(pulsar.schema.AvroSchema):",
      "    def decode_message(self, message):",
      "        if message.int_schema_version() >= 0:",
      "            self._get_writer_schema(message.topic_name(), message.int_schema_version())",
      "        return super().decode_message(message)",
    ]
  }

  private static func go(_ url: String, _ trust: String?, _ token: String?, _ timeouts: ClientTimeouts) -> [String?] {
    [
      "// These settings are derived from the Go library's source, and are untested.",
      "client, err := pulsar.NewClient(pulsar.ClientOptions{",
      "    // Behind a proxy, the client needs each host twice. Repeat CreateProducer and Subscribe if they fail.",
      "    URL: \(url),",
      trust.map { "    TLSTrustCertsFilePath: \($0),\n    TLSValidateHostname: true," },
      token.map { "    Authentication: pulsar.NewAuthenticationTokenFromFile(\($0))," },
      "    ConnectionTimeout: \(timeouts.connectSeconds) * time.Second,",
      timeouts == .manual ? nil : "    KeepAliveInterval: \(timeouts.keepAliveSeconds) * time.Second,",
      "})",
      "if err != nil {\n    return err\n}",
      "producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic, SendTimeout: -1})",
    ]
  }

  /// After a lookup through a proxy, Go connects to the next host of its URL. With two regions that are listed once, every
  /// reconnect can look up in the active region and then connect to the other one.
  private static func repeatingHosts(of url: String) -> String {
    let parts: [Substring] = url.split(separator: "/")
    guard parts.count == 2 else { return url }
    let hosts: [String] = parts[1].split(separator: ",").map { (host: Substring) -> String in "\(host),\(host)" }
    return "\(parts[0])//\(hosts.joined(separator: ","))"
  }

  /// A string literal that is valid in all three languages. Java would read `\u000a` as the end of the line.
  static func quoted(_ text: String) -> String {
    let escaped: [String] = text.unicodeScalars.map { scalar in
      switch scalar {
      case "\"", "\\": "\\\(scalar)"
      case ..<" ", "\u{7F}": "\\" + String(scalar.value + 0o1000, radix: 8).dropFirst()
      default: String(scalar)
      }
    }
    return "\"\(escaped.joined())\""
  }
}
