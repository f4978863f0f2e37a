import HTTP

/// Settings for frameworks that build their own Java client.
extension ClientSettings {
  static let javaTokenPlugin: String = "org.apache.pulsar.client.impl.auth.AuthenticationToken"

  var spring: [String?] {
    var regions: [String] = []
    for host in activeHostsFirst where !regions.contains(host.region) { regions.append(host.region) }
    let urls: [String] = regions.map { (region: String) -> String in
      SourceText.hexQuoted(hosts.filter { $0.region == region }.map(\.service).url)
    }
    let client: [String?] = [
      "# For application.yaml.\(token == nil ? "" : " Put the token in the environment variable PULSAR_TOKEN.")",
      "spring.pulsar:",
      "  producer.send-timeout: 0",
      "  client:",
      urls.first.map { "    service-url: \($0)" },
      "    connection-timeout: \(timeouts.connectSeconds)s",
      withToken("    authentication: &token"),
      withToken("      plugin-class-name: \(Self.javaTokenPlugin)"),
      withToken("      param.token: ${PULSAR_TOKEN}"),
      "    failover:",
      "      delay: 5s",
      "      switch-back-delay: 10s",
      "      check-interval: 1s",
      "      backup-clusters:",
    ]
    let backups: [String?] = urls.dropFirst().flatMap { (url: String) -> [String?] in
      ["        - service-url: \(url)", withToken("          authentication: *token")]
    }
    return client + backups + springAdmin + springBeans
  }

  private var springAdmin: [String?] {
    let url: String = activeHostsFirst.compactMap(\.web).url
    guard !url.isEmpty else { return [] }
    return ["  admin:", "    service-url: \(SourceText.hexQuoted(url))", withToken("    authentication: *token")]
  }

  private var springBeans: [String?] {
    let tls: String? = trustFile.map {
      ".tlsTrustCertsFilePath(\(SourceText.quoted($0))).enableTlsHostnameVerification(true)"
    }
    return [
      "# Spring Boot has no properties for the rest. Add this to a @Configuration class:",
      "#   @Bean PulsarClientBuilderCustomizer failoverClient() {",
      "#     return builder -> builder\(tls ?? "")",
      "#         .maxBackoffInterval(\(timeouts.maxBackoffSeconds), TimeUnit.SECONDS)",
      "#         .keepAliveInterval(\(timeouts.keepAliveSeconds), TimeUnit.SECONDS);",
      "#   }",
      tls.map {
        "#   @Bean PulsarAdminBuilderCustomizer failoverAdmin() {\n#     return builder -> builder\($0);\n#   }"
      },
    ]
  }

  func flink(at url: String) -> [String?] {
    let tokenPath: String? = token.map { (file: ClientSetup.TokenFile) -> String in
      file.absolute.split(separator: "/").map { PercentCoding.encode(String($0)) }.joined(separator: "/")
    }
    let connection: [String?] = [
      "# A properties file. Pass it to setProperties of the PulsarSource and PulsarSink builders.",
      "# Flink stores message IDs. Keep them through failovers with `meridian failover run --message-ids shared`.",
      "pulsar.client.serviceUrl: \(SourceText.property(url))",
      trustFile.map { "pulsar.client.tlsTrustCertsFilePath: \(SourceText.property($0))" },
      trustFile == nil ? nil : "pulsar.client.tlsHostnameVerificationEnable: true",
      withToken("pulsar.client.authPluginClassName: \(Self.javaTokenPlugin)"),
      tokenPath.map { "pulsar.client.authParams: file:///\($0)" },
    ]
    let limits: [String] = timeouts.java.map { "pulsar.client.\($0): \($1)" }.sorted()
    let delivery: [String?] = [
      "pulsar.producer.sendTimeoutMs: 0",
      "# Otherwise a job that cannot seek to its checkpoint only warns, and skips or repeats input.",
      "pulsar.source.verifyInitialOffsets: FAIL_ON_MISMATCH",
    ]
    return connection + (limits as [String?]) + delivery
  }

  private func withToken(_ line: String) -> String? { token == nil ? nil : line }
}
