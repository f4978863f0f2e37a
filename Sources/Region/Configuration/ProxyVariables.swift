import FoundationEssentials
import Inputs
import Telemetry
import Transport

/// The proxy's settings among environment variables. The proxy has no file, so each stands for a flag. The keys are those
/// of Pulsar's `proxy.conf`, or else the broker's.
package struct ProxyVariables: Sendable {
  /// Checks a variable's text, and returns the flag for it; nil for the default.
  private typealias Reader = @Sendable (String) throws -> String?

  /// They go before the command line's own flags, which therefore override them.
  package private(set) var flags: [String] = []
  private(set) var ignored: [String] = []
  private let names: [String]

  private static let readers: [String: Reader] = [
    "metadataStoreUrl": option("metadata-store-url") { text in
      // The address may hold a password.
      guard text.lowercased().contains("etcd:") else {
        throw InputError("the store is not etcd", write: "etcd://host:port[,host:port]")
      }
    },
    "metadataStoreTlsTrustCertsFilePath": path("metadata-trust"),
    "metadataStoreTlsCertificateFilePath": path("metadata-cert"),
    "metadataStoreTlsKeyFilePath": path("metadata-key"),
    "bindAddress": option("bind-address") { _ = try HostText.readName($0) },
    "servicePort": closablePort("pulsar-port"),
    "servicePortTls": number("pulsar-tls-port", 1...65_535),
    "webServicePort": closablePort("admin-port"),
    "webServicePortTls": number("admin-tls-port", 1...65_535),
    "consoleEnabled": option("console-enabled") { _ = try BooleanText.read($0) },
    "tlsCertificateFilePath": path("tls-cert"),
    "tlsKeyFilePath": path("tls-key"),
    "tlsTrustCertsFilePath": path("tls-trust"),
    "tlsCrlFilePath": path("tls-crl"),
    "tlsProtocols": option("tls-protocols") { _ = try TLSRules.oldestVersion($0) },
    "tlsCiphers": option("tls-ciphers") { _ = try TLSRules.readCiphers($0) },
    "tlsRequireTrustedClientCertOnConnect": flag("tls-require-client-cert"),
    "tlsEnabledWithBroker": flag("tls-with-brokers"),
    "haProxyProtocolEnabled": flag("proxy-protocol"),
    "adminProxyProtocol": option("admin-proxy-protocol") { _ = try ProxyProcess.readMode($0) },
    "maxConcurrentInboundConnections": number("max-connections", SettingNumber.positive),
    "maxConcurrentInboundConnectionsPerIp": number("max-connections-per-ip", SettingNumber.natural),
    "maxPendingConnections": number("max-pending-connections", SettingNumber.natural),
    "maxTlsHandshakesPerSecondPerIp": number("max-handshakes-per-ip", SettingNumber.natural),
    "connectionGreetingTimeoutSeconds": number("greeting-timeout", 1...3600),
    "logLevel": option("log-level") { _ = try LogLevelText.read($0) },
  ]

  /// Those of this process.
  package static func ofProcess() throws -> ProxyVariables { try ProxyVariables(ProcessInfo.processInfo.environment) }

  init(_ environment: [String: String]) throws {
    let variables: SettingVariables = try SettingVariables(environment, otherKeys: Set(Self.readers.keys))
    names = variables.names
    for variable in variables.all {
      let text: String = String(variable.text.trimmed)
      do {
        if let read = Self.readers[variable.key] {
          if let flag = try read(text) { flags.append(flag) }
          continue
        }
        guard let use = KeyClassification.use(of: variable.key, by: .broker) else { throw Self.unknown(variable.key) }
        if case .promise(let promise) = use, !text.isEmpty { try promise.check(text) }
        ignored.append(variable.name)
      } catch let error as InputError {
        throw error.at(variable.place)
      }
    }
  }

  /// Logs which variables the proxy has read, and which of them are not its settings.
  package func note(to logger: Logger) {
    logger.noteVariables(names)
    guard !ignored.isEmpty else { return }
    logger.warning("ignored these variables, which do not apply to a proxy: \(ignored.joined(separator: ", "))")
  }

  private static func unknown(_ key: String) -> InputError {
    let nearest: String? = Spelling.word(like: key, in: readers.keys.sorted())
    return InputError(
      "unknown key \(key.shown); " + (nearest.map { "did you mean \($0.shown)? " } ?? "")
        + "docs/guides/configure.md lists the keys of the proxy")
  }

  private static func option(_ name: String, _ check: @escaping @Sendable (String) throws -> Void) -> Reader {
    { text in
      guard !text.isEmpty else { return nil }
      try check(text)
      return "--\(name)=\(text)"
    }
  }

  private static func path(_ name: String) -> Reader { option(name) { _ = try PathText.read($0) } }

  private static func number(_ name: String, _ range: ClosedRange<Int>) -> Reader {
    { $0.isEmpty ? nil : "--\(name)=\(try SettingNumber.read($0, range))" }
  }

  private static func closablePort(_ name: String) -> Reader {
    { text in
      let port: Int? = text.isEmpty ? nil : try PortText.read(text)
      return "--\(name)=\(port.map { "\($0)" } ?? "off")"
    }
  }

  /// As in a file, an empty value must not turn a protection off.
  private static func flag(_ name: String) -> Reader {
    { text in
      guard !text.isEmpty else { throw InputError("the value is empty", write: "true or false") }
      return try BooleanText.read(text) ? "--\(name)" : nil
    }
  }
}
