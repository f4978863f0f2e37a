import ClientCommands
import Transport
import Commands
import MetadataStore
import Telemetry

/// How a command without a configuration file reaches an etcd that speaks TLS.
struct MetadataTLSOptions: ParsableArguments {
  @Option(help: "CA certificates used to verify etcd (PEM).") var metadataTrust: PathArgument?
  @Option(help: "Client certificate chain presented to etcd (PEM).") var metadataCert: PathArgument?
  @Option(help: "Private key of the client certificate for etcd (PEM).") var metadataKey: PathArgument?

  func open(_ url: String, rules: TLSRules = TLSRules(), logger: Logger) async throws -> any MetadataStore {
    var tls = EtcdConfiguration.TLS()
    (tls.trustCertsFilePath, tls.certificateFilePath, tls.keyFilePath) = (
      metadataTrust?.path, metadataCert?.path, metadataKey?.path
    )
    return try await MetadataStoreURL.open(
      url, tls: tls == EtcdConfiguration.TLS() ? nil : tls, rules: rules, logger: logger)
  }
}
