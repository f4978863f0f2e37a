import AdminClient
import PulsarClient
import Transport

extension ClientConfiguration {
  /// The defaults, with the credentials and the trust of an identity.
  init(as identity: AdminIdentity) {
    self.init()
    authenticationSupplier = identity.credential?.authentication
    if identity.tls != TLSConfiguration() { tls = identity.tls }
  }
}
