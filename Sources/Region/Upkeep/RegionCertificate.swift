import FoundationEssentials
import Transport

/// The certificate of a region that was given none: issued by an authority of its own, for the address that clients use.
struct RegionCertificate: Sendable {
  let cluster: String
  let directory: String
  /// The name or address that clients are told.
  let address: String

  var certificateFile: String { "\(directory)/broker.crt" }
  var keyFile: String { "\(directory)/broker.key" }
  var authorityFile: String { "\(directory)/ca.crt" }

  /// Makes the certificate, or makes it anew when it is about to expire or is for another address. Blocks.
  func renew() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let authority = try CertificateAuthority.loadOrCreate(
      directory: directory, commonName: "Meridian region \(cluster)")
    let isAddress = (try? SocketAddress(ipAddress: address, port: 0)) != nil
    try authority.renewFiles(
      name: "broker", directory: directory, commonName: cluster,
      dnsNames: isAddress || address == "localhost" ? ["localhost"] : ["localhost", address],
      ipAddresses: isAddress && address != "127.0.0.1" ? ["127.0.0.1", address] : ["127.0.0.1"])
  }
}
