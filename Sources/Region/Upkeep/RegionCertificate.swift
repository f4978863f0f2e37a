import EventLoops
import FoundationEssentials
import Transport

/// The certificate of a region that was given none: issued by an authority of its own, for the address that clients use.
struct RegionCertificate: Sendable {
  let cluster: String
  let directory: String
  /// The name or address that clients are told.
  let address: String
  /// The hour and the files when they were last found in order.
  private let checked = NIOLockedValueBox<(hour: Int64, files: [Data?])?>(nil)

  init(cluster: String, directory: String, address: String) {
    (self.cluster, self.directory, self.address) = (cluster, directory, address)
  }

  var certificateFile: String { "\(directory)/broker.crt" }
  var keyFile: String { "\(directory)/broker.key" }
  var authorityFile: String { "\(directory)/ca.crt" }

  /// As ``renew()``, but only once an hour while the files stay as they are: parsing them takes a core from messages for
  /// milliseconds. Blocks.
  /// - Returns: whether it has looked into them.
  @discardableResult
  func renewIfDue(nowMs: Int64) throws -> Bool {
    let hour = nowMs / 3_600_000
    let before = contents()
    if let last = checked.withLockedValue({ $0 }), last == (hour, before) { return false }
    let files = try renew() ? contents() : before
    checked.withLockedValue { $0 = (hour, files) }
    return true
  }

  private func contents() -> [Data?] {
    [certificateFile, keyFile, authorityFile, "\(directory)/\(CertificateAuthority.privateKeyFileName)"]
      .map(FileManager.default.contents)
  }

  /// Makes the certificate, or makes it anew when it is about to expire or is for another address. Blocks.
  /// - Returns: whether it has made one.
  @discardableResult
  func renew() throws -> Bool {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let authority = try CertificateAuthority.loadOrCreate(
      directory: directory, commonName: "Meridian region \(cluster)")
    let isAddress = (try? SocketAddress(ipAddress: address, port: 0)) != nil
    return try authority.renewFiles(
      name: "broker", directory: directory, commonName: cluster,
      dnsNames: isAddress || address == "localhost" ? ["localhost"] : ["localhost", address],
      ipAddresses: isAddress && address != "127.0.0.1" ? ["127.0.0.1", address] : ["127.0.0.1"])
  }
}
