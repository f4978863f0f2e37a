import HTTP

/// Settings for frameworks that build their own Java client.
extension ClientSettings {
  static let javaTokenPlugin: String = "org.apache.pulsar.client.impl.auth.AuthenticationToken"

  var spring: [String?] {
    let first: String? = activeHostsFirst.first?.region
    let url: String = sharedURL ?? hosts.filter { $0.region == first }.map(\.service).url
    let client: [String?] = [
      "# For application.yaml.\(token == nil ? "" : " Put the token in the environment variable PULSAR_TOKEN.")",
      "spring.pulsar:",
      "  producer.send-timeout: 0",
      "  # With an Exclusive or Failover subscription, Spring acknowledges cumulatively, and so skips a message whose",
      "  # schema it could not download. Key_Shared keeps the order only within a key, and all consumers of a",
      "  # subscription must use the same type.",
      "  consumer.subscription.type: key_shared",
      "  client:",
      "    service-url: \(SourceText.hexQuoted(url))",
      sharedURL == nil ? "    connection-timeout: \(timeouts.connectSeconds)s" : nil,
      withToken("    authentication: &token"),
      withToken("      plugin-class-name: \(Self.javaTokenPlugin)"),
      withToken("      param.token: ${PULSAR_TOKEN}"),
    ]
    return client + springAdmin + springBeans
  }

  private var springAdmin: [String?] {
    let url: String = balancer?.admin?.url ?? activeHostsFirst.compactMap(\.web).url
    guard !url.isEmpty else { return [] }
    return [
      "  admin:", "    service-url: \(SourceText.hexQuoted(url))", sharedURL == nil ? nil : "    request-timeout: 10s",
      withToken("    authentication: *token"),
    ]
  }

  private var springBeans: [String?] {
    let tls: String? = trustFile.map {
      ".tlsTrustCertsFilePath(\(SourceText.quoted($0))).enableTlsHostnameVerification(true)"
    }
    var beans: [String] = []
    if sharedURL == nil {
      // A provider in a customizer stops Boot from starting, and its `failover` block only tests that a port opens.
      beans = [javaImports, "@Bean PulsarClient pulsarClient() throws Exception {"]
      beans += javaClient.compactMap { $0 }.map { Self.indented($0, by: "  ") }
      beans += ["  return client;", "}"]
    } else {
      beans = [
        "@Bean PulsarClientBuilderCustomizer failoverClient() {",
        "  return builder -> builder\(tls ?? "")",
        "      .maxBackoffInterval(\(timeouts.maxBackoffSeconds), TimeUnit.SECONDS)",
        "      .keepAliveInterval(\(timeouts.keepAliveSeconds), TimeUnit.SECONDS);",
        "}",
      ]
    }
    if let tls {
      beans += ["@Bean PulsarAdminBuilderCustomizer failoverAdmin() {", "  return builder -> builder\(tls);", "}"]
    }
    return [
      "# Spring Boot has no properties for the rest. Add this to a @Configuration class:",
      Self.indented(beans.joined(separator: "\n"), by: "#   "),
    ]
  }

  /// It also splits at the characters that YAML takes for the end of a line, such as U+2028.
  private static func indented(_ text: String, by prefix: String) -> String {
    text.split(whereSeparator: \.isNewline).map { prefix + String($0) }.joined(separator: "\n")
  }

  func flink(at url: String) -> [String?] {
    let connection: [String?] = [
      "# A properties file. Pass it to setProperties of the PulsarSource and PulsarSink builders.",
      "# Flink stores message IDs. Keep them through failovers with `meridian failover run --message-ids shared`.",
      "pulsar.client.serviceUrl: \(SourceText.property(url))",
      trustFile == nil ? nil : "pulsar.client.tlsHostnameVerificationEnable: true",
    ]
    let limits: [String] = timeouts.java.map { "pulsar.client.\($0): \($1)" }.sorted()
    let delivery: [String?] = [
      "pulsar.producer.sendTimeoutMs: 0",
      "# Otherwise a job that cannot seek to its checkpoint only warns, and skips or repeats input.",
      "pulsar.source.verifyInitialOffsets: FAIL_ON_MISMATCH",
    ]
    return connection + credentials(prefix: "pulsar.client") + (limits as [String?]) + delivery
  }

  /// The timeouts are fixed: with the defaults, a query does not outlast an election.
  func spark(at url: String) -> [String?] {
    let source: [String?] = [
      "# A properties file. Pass it to options() of spark.readStream.format(\"pulsar\").",
      "# Spark stores message IDs. Keep them through failovers with `meridian failover run --message-ids shared`.",
      "# Set predefinedSubscription too, and restart a query that fails.",
      "service.url: \(SourceText.property(url))",
      "failOnDataLoss: true",
      "pulsar.client.maxBackoffIntervalNanos: 1000000000",
      "pulsar.client.operationTimeoutMs: 120000",
      "pulsar.client.lookupTimeoutMs: 120000",
      "pulsar.client.connectionTimeoutMs: 2000",
      "pulsar.client.keepAliveIntervalSeconds: 3",
    ]
    // Without an admin port in HAProxy, any region will do while it runs.
    let admin: String? = balancer?.admin?.url ?? activeHostsFirst.first?.web?.url
    let needed: [String?] = [
      "# Only maxBytesPerTrigger needs the rest.\(balancer?.admin == nil ? " It stalls while this region is down." : "")",
      admin.map { "admin.url: \(SourceText.property($0))" },
    ]
    return source + credentials(prefix: "pulsar.client") + needed + credentials(prefix: "pulsar.admin")
  }

  var haproxy: [String?]? {
    guard !balanced.isEmpty else { return nil }
    return HAProxyFile(namespaces: balanced, trustFile: trustFile).lines.map { Optional($0) }
  }

  private func credentials(prefix: String) -> [String?] {
    let tokenPath: String? = token.map { (file: ClientSetup.TokenFile) -> String in
      file.absolute.split(separator: "/").map { PercentCoding.encode(String($0)) }.joined(separator: "/")
    }
    return [
      trustFile.map { "\(prefix).tlsTrustCertsFilePath: \(SourceText.property($0))" },
      withToken("\(prefix).authPluginClassName: \(Self.javaTokenPlugin)"),
      tokenPath.map { "\(prefix).authParams: file:///\($0)" },
    ]
  }

  private func withToken(_ line: String) -> String? { token == nil ? nil : line }
}
