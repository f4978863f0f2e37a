/// Source code that creates `client`, and `producer` for the variable `topic`.
extension ClientSettings {
  private var trust: String? { trustFile.map(SourceText.quoted) }
  private var tokenPath: String? { token.map { SourceText.quoted($0.path) } }

  var java: [String?] {
    let provider = JavaRegionWatch(self)
    let imports: [String] =
      provider.imports + ["java.util.concurrent.TimeUnit", "org.apache.pulsar.client.api.*"]
      + (token == nil ? [] : ["java.nio.file.Path"])
    return [
      "// Statements for a method that has a String topic. They need these imports:",
      imports.sorted().map { "// import \($0);" }.joined(separator: "\n"),
      provider.source,
      "PulsarClient client = PulsarClient.builder()",
      "    .serviceUrlProvider(new ActiveRegion())",
      trust.map { "    .tlsTrustCertsFilePath(\($0))\n    .enableTlsHostnameVerification(true)" },
      tokenPath.map {
        "    .authentication(\"\(Self.javaTokenPlugin)\",\n        Path.of(\($0)).toUri().toString())"
      },
      "    .connectionTimeout(\(timeouts.connectSeconds), TimeUnit.SECONDS)",
      "    .maxBackoffInterval(\(timeouts.maxBackoffSeconds), TimeUnit.SECONDS)",
      "    .keepAliveInterval(\(timeouts.keepAliveSeconds), TimeUnit.SECONDS)",
      "    .build();",
      "Producer<byte[]> producer = client.newProducer().topic(topic)",
      "    .sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();",
    ]
  }

  /// A module, which also runs without that variable.
  func python(at serviceURL: String) -> [String?] {
    let url: String = SourceText.quoted(serviceURL)
    let authentication: String? = tokenPath.map {
      "pulsar.AuthenticationToken(lambda: Path(\($0)).read_text().strip())"
    }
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

  func go(at url: String) -> [String?] {
    [
      "// For pulsar-client-go 0.19 or later.",
      "client, err := pulsar.NewClient(pulsar.ClientOptions{",
      "    URL: \(SourceText.quoted(url)),",
      trust.map { "    TLSTrustCertsFilePath: \($0),\n    TLSValidateHostname: true," },
      tokenPath.map { "    Authentication: pulsar.NewAuthenticationTokenFromFile(\($0))," },
      "    ConnectionTimeout: \(timeouts.connectSeconds) * time.Second,",
      timeouts == .manual ? nil : "    KeepAliveInterval: \(timeouts.keepAliveSeconds) * time.Second,",
      "})",
      "if err != nil {\n    return err\n}",
      "// With transactions, set SendTimeout to their timeout: Go resends a refused message until then.",
      "producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic, SendTimeout: -1})",
    ]
  }

  func node(at url: String) -> [String?] {
    [
      "// Statements for an async function.",
      "const Pulsar = require(\"pulsar-client\");",
      token.map { "const token = require(\"fs\").readFileSync(\(SourceText.hexQuoted($0.path)), \"utf8\").trim();" },
      "const client = new Pulsar.Client({",
      "    serviceUrl: \(SourceText.hexQuoted(url)),",
      trustFile.map { "    tlsTrustCertsFilePath: \(SourceText.hexQuoted($0)),\n    tlsValidateHostname: true," },
      token == nil ? nil : "    authentication: new Pulsar.AuthenticationToken({ token }),",
      "    connectionTimeoutMs: \(timeouts.connectSeconds * 1000),",
      "});",
      "// The library ignores a send timeout of 0.",
      "const producer = await client.createProducer({ topic, sendTimeoutMs: \(Int32.max), blockIfQueueFull: true });",
    ]
  }

  func rust(at url: String) -> [String?] {
    [
      "// For the crate pulsar. A send that is in flight at a failover can fail, so repeat it.",
      token.map { "let token = std::fs::read_to_string(\(SourceText.hexQuoted($0.path)))?;" },
      "let client = pulsar::Pulsar::builder(\(SourceText.hexQuoted(url)), pulsar::TokioExecutor)",
      trustFile.map { "    .with_certificate_chain_file(\(SourceText.hexQuoted($0)))?" },
      token == nil
        ? nil : "    .with_auth(pulsar::Authentication { name: \"token\".into(), data: token.trim().into() })",
      "    .build().await?;",
      "let mut producer = client.producer().with_topic(topic).build().await?;",
    ]
  }
}
