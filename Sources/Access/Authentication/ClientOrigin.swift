import Bytes
import Inputs
import Transport

extension Principal {
  /// The same principal with the client's address, if `who` came through a proxy that reported it.
  ///
  /// The report is trusted only from a role in `proxyRoles`. The proxy proves that role with its credentials or, when it passes
  /// on the client's own token, with its certificate. Any other report is kept apart, as a claim.
  package func located(by who: Introduction, _ settings: AccessConfiguration) -> Principal {
    guard let client = who.forwardedAddress.flatMap({ IPAddressText.canonical($0) }), client.utf8.count <= 64 else {
      return self
    }
    var located = self
    if let role = proxy ?? settings.proxyRole(of: who.certificate) {
      (located.address, located.proxyAddress, located.forwarder) = (client, who.address, role)
    } else if who.isProxied {
      located.claimedAddress = client
    }
    return located
  }
}

extension AccessConfiguration {
  /// The role of a verified certificate of this region, if it is in `proxyRoles`.
  func proxyRole(of certificate: TLSPeer?) -> Name? {
    guard let certificate, certificate.isVerified, certificate.peerRegion == nil else { return nil }
    return certificateRole.name(in: certificate).flatMap { proxies.has($0) ? Name($0) : nil }
  }
}
