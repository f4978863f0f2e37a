import MetadataStore
import Ledgers
import Inputs

extension BookieProcessConfiguration {
  static let tlsSettings: [BookieSetting] = [
    .only("tlsProviderFactoryClass", "org.apache.bookkeeper.tls.TLSContextFactory", "BookKeeper's name of that."),
    .file(
      "tlsCertificatePath", \.bookie.tlsCertificatePath,
      "Certificate chain of the bookie's port (PEM), which clients may then ask for TLS."),
    .file("tlsKeyStore", \.bookie.tlsKeyPath, "Private key of that certificate (PEM)."),
    .file(
      "tlsTrustStore", \.bookie.tlsTrustPath,
      "Authorities that the certificates of clients and other bookies must come from (PEM)."),
    form("tlsKeyStoreType", of: \.bookie.tlsKeyPath, "Form of the private key."),
    form("tlsTrustStoreType", of: \.bookie.tlsTrustPath, "Form of the authorities."),
    .flag(
      "tlsClientAuthentication", \.bookie.tlsClientAuthentication,
      "Whether clients must show a certificate; nothing but TLS is served then."),
  ]

  /// Java's forms say nothing as long as there is no file.
  private static func form(
    _ name: String, of path: WritableKeyPath<BookieProcessConfiguration, String?> & Sendable, _ meaning: String
  ) -> BookieSetting {
    BookieSetting(
      name, meaning, show: { _ in "PEM" },
      read: {
        guard $1 == "PEM" || $0[keyPath: path] == nil else {
          throw InputError("\($1.shown) is not supported", write: "PEM")
        }
      })
  }
}
