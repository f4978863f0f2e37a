import ClientCommands
import Transport
import Commands
import MetadataStore
import Telemetry

/// How a command without a configuration file reaches an etcd that speaks TLS.
struct MetadataTLSOptions: ParsableArguments {
  @Option(help: "CA certificates used to verify etcd (PEM), or MERIDIAN_METADATA_TRUST.") var metadataTrust:
    PathArgument?
  @Option(help: "Client certificate chain presented to etcd (PEM), or MERIDIAN_METADATA_CERT.") var metadataCert:
    PathArgument?
  @Option(help: "Private key of the client certificate for etcd (PEM), or MERIDIAN_METADATA_KEY.") var metadataKey:
    PathArgument?

  /// Nil if no file is given.
  var files: EtcdConfiguration.TLS? {
    var tls = EtcdConfiguration.TLS()
    tls.trustCertsFilePath = metadataTrust?.path ?? Arguments.environment("MERIDIAN_METADATA_TRUST")
    tls.certificateFilePath = metadataCert?.path ?? Arguments.environment("MERIDIAN_METADATA_CERT")
    tls.keyFilePath = metadataKey?.path ?? Arguments.environment("MERIDIAN_METADATA_KEY")
    return tls == EtcdConfiguration.TLS() ? nil : tls
  }

  func open(_ url: String, rules: TLSRules = TLSRules(), logger: Logger) async throws -> any MetadataStore {
    try await MetadataStoreURL.open(url, tls: files, rules: rules, logger: logger)
  }
}
