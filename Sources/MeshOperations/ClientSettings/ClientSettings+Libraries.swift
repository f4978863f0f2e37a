/// Source code that creates `client`, and `producer` for the variable `topic`.
extension ClientSettings {
  private var trust: String? { trustFile.map(SourceText.quoted) }
  private var tokenPath: String? { token.map { SourceText.quoted($0.path) } }

  var java: [String?] {
    let start: [String?] = [
      "// Statements for a method that has a String topic. They need these imports:", javaImports,
      "// Consumers of chunked messages need expireTimeOfIncompleteChunkedMessage(0, TimeUnit.SECONDS), or an outage loses one.",
    ]
    let producer: [String?] = [
      "// After a failed transaction, call the consumer's redeliverUnacknowledgedMessages(), not negativeAcknowledge().",
      "Producer<byte[]> producer = client.newProducer().topic(topic)",
      "    .sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();",
    ]
    return start + javaClient + producer
  }

  private var javaWatch: JavaRegionWatch? { sharedURL == nil ? JavaRegionWatch(self) : nil }

  var javaImports: String {
    var imports: [String] = ["java.util.concurrent.TimeUnit", "org.apache.pulsar.client.api.*"]
    imports += javaWatch?.imports ?? []
    if token != nil { imports.append("java.nio.file.Path") }
    return imports.sorted().map { "// import \($0);" }.joined(separator: "\n")
  }

  var javaClient: [String?] {
    let service: String =
      sharedURL.map { "serviceUrl(\(SourceText.quoted($0)))" } ?? "serviceUrlProvider(new ActiveRegion())"
    return [
      javaWatch?.source,
      "PulsarClient client = PulsarClient.builder()",
      "    .\(service)",
      trust.map { "    .tlsTrustCertsFilePath(\($0))\n    .enableTlsHostnameVerification(true)" },
      tokenPath.map {
        "    .authentication(\"\(Self.javaTokenPlugin)\",\n        Path.of(\($0)).toUri().toString())"
      },
      "    .connectionTimeout(\(timeouts.connectSeconds), TimeUnit.SECONDS)",
      "    .maxBackoffInterval(\(timeouts.maxBackoffSeconds), TimeUnit.SECONDS)",
      "    .keepAliveInterval(\(timeouts.keepAliveSeconds), TimeUnit.SECONDS)",
      "    .build();",
    ]
  }

  /// A module, which also runs without that variable.
  func python(at serviceURL: String) -> [String?] {
    let url: String = SourceText.quoted(serviceURL)
    let authentication: String? = tokenPath.map {
      "pulsar.AuthenticationToken(lambda: Path(\($0)).read_text().strip())"
    }
    let common: [String?] = [
      trust == nil ? nil : "    tls_validate_hostname=True,",
      "    connection_timeout_ms=\(timeouts.handshakeSeconds * 1000),",
      ")",
    ]
    let plain: [String?] = [
      "    \(url),", trust.map { "    tls_trust_certs_file_path=\($0)," },
      authentication.map { "    authentication=\($0)," },
    ]
    var lines: [String?] = [token == nil ? nil : "from pathlib import Path", "import pulsar"]
    if let watch = pythonWatch {
      lines.append(watch.source(url: url, trust: trust, authentication: authentication))
      lines.append("client = pulsar.Client(\n    ActiveRegion(),")
      lines += common
      lines.append(
        "# For readers and table views. When a provider moves a client, its readers skip or repeat messages.")
      lines.append("reader_client = pulsar.Client(")
      lines += plain + common
    } else {
      lines.append("client = pulsar.Client(")
      lines += plain + common
      lines.append("reader_client = client")
    }
    return lines + [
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
      "    ConnectionTimeout: \(timeouts.handshakeSeconds) * time.Second,",
      isAutomatic ? "    KeepAliveInterval: \(timeouts.keepAliveSeconds) * time.Second," : nil,
      "})",
      "if err != nil {\n    return err\n}",
      "// Consumers of chunked messages need an ExpireTimeOfIncompleteChunk that outlasts an outage, such as time.Hour.",
      "// With transactions, set SendTimeout to their timeout: Go resends a refused message until then.",
      "// With EnableChunking, set a SendTimeout too.",
      "producer, err := client.CreateProducer(pulsar.ProducerOptions{Topic: topic, SendTimeout: -1})",
    ]
  }

  func node(at url: String) -> [String?] {
    [
      "// Statements for an async function.",
      "const Pulsar = require(\"pulsar-client\");",
      token.map {
        "const token = () => require(\"fs\").readFileSync(\(SourceText.hexQuoted($0.path)), \"utf8\").trim();"
      },
      "const client = new Pulsar.Client({",
      "    serviceUrl: \(SourceText.hexQuoted(url)),",
      trustFile.map { "    tlsTrustCertsFilePath: \(SourceText.hexQuoted($0)),\n    tlsValidateHostname: true," },
      token == nil ? nil : "    authentication: new Pulsar.AuthenticationToken({ token }),",
      "    connectionTimeoutMs: \(timeouts.handshakeSeconds * 1000),",
      "});",
      "globalThis.keep = client; // A client that is garbage-collected closes its producers.",
      "// The library ignores a send timeout of 0. Do not set blockIfQueueFull: it stops the event loop in a failover.",
      "const producer = await client.createProducer({ topic, sendTimeoutMs: \(Int32.max), maxPendingMessages: 100000 });",
    ]
  }

  func rust(at url: String) -> [String?] {
    [
      "// For the crate pulsar. A send that is in flight at a failover can fail, so repeat it.",
      "// If a consumer's stream ends, subscribe again: the library gives up when a TLS handshake is interrupted.",
      token.map { Self.rustToken(at: SourceText.hexQuoted($0.path)) },
      "let client = pulsar::Pulsar::builder(\(SourceText.hexQuoted(url)), pulsar::TokioExecutor)",
      trustFile.map { "    .with_certificate_chain_file(\(SourceText.hexQuoted($0)))?" },
      token == nil ? nil : "    .with_auth_provider(Box::new(TokenFile))",
      "    .build().await?;",
      "let mut producer = client.producer().with_topic(topic).build().await?;",
    ]
  }

  private static func rustToken(at path: String) -> String {
    """
    // Reads the token for each connection. It needs the crate async-trait.
    use pulsar::error::AuthenticationError;
    struct TokenFile;
    #[async_trait::async_trait]
    impl pulsar::authentication::Authentication for TokenFile {
        fn auth_method_name(&self) -> String { "token".into() }
        async fn initialize(&mut self) -> std::result::Result<(), AuthenticationError> { Ok(()) }
        async fn auth_data(&mut self) -> std::result::Result<Vec<u8>, AuthenticationError> {
            let token = std::fs::read_to_string(\(path));
            Ok(token.map_err(|error| AuthenticationError::Custom(error.to_string()))?.trim().into())
        }
    }
    """
  }
}
