import COpenSSL

/// A small certificate authority: one P-256 certificate, a root or an intermediate one, that issues others.
///
/// Everything here reads or writes files or makes keys: do not use it on an event loop.
public struct CertificateAuthority: Sendable {
  /// The authority's certificate in PEM: the trust root of everybody in the mesh.
  public let certificatePEM: String
  /// The authority's private key in PEM.
  public let privateKeyPEM: String

  /// The certificate's file in an authority's directory.
  public static let certificateFileName = "ca.crt"
  /// The private key's file in an authority's directory; only its owner may read it.
  public static let privateKeyFileName = "ca.key"

  /// Makes a new authority in memory.
  public init(commonName: String = "Meridian mesh CA", days: Int = 3650) throws {
    try self.init(commonName: commonName, days: days, below: nil)
  }

  /// A root may have intermediate authorities below it, and these none.
  init(commonName: String, days: Int, below root: CertificateAuthority?) throws {
    let issuer = try root.map { try LibraryCertificate(pem: $0.certificatePEM) }
    let key = try LibraryKey.make()
    let builder = try CertificateBuilder(subject: commonName, key: key, days: days)
    try builder.add(NID_basic_constraints, "critical,CA:TRUE,pathlen:\(root == nil ? 1 : 0)")
    try builder.add(NID_key_usage, "critical,keyCertSign,cRLSign")
    try builder.add(NID_subject_key_identifier, "hash")
    if let issuer { try builder.add(NID_authority_key_identifier, "keyid:always", issuer: issuer) }
    try builder.sign(
      issuer: issuer ?? builder.certificate, key: root.map { try LibraryKey(pem: $0.privateKeyPEM) } ?? key)
    certificatePEM = try builder.certificate.pem()
    privateKeyPEM = try key.pem()
  }

  /// Loads the authority in `directory`.
  /// - Throws: `TLSError.configuration` when a file is missing or they do not belong together.
  public init(directory: String) throws {
    try self.init(
      certificatePEM: PrivateFile.read(directory + "/" + Self.certificateFileName),
      privateKeyPEM: PrivateFile.read(directory + "/" + Self.privateKeyFileName), in: directory)
  }

  /// - Parameter place: where they are stored, for the error.
  package init(certificatePEM: String, privateKeyPEM: String, in place: String) throws {
    (self.certificatePEM, self.privateKeyPEM) = (certificatePEM, privateKeyPEM)
    let certificate = try LibraryCertificate(pem: certificatePEM)
    let key = try LibraryKey(pem: privateKeyPEM)
    guard X509_check_private_key(certificate.handle, key.handle) == 1 else {
      throw TLSError.configuration("the key in \(place) does not belong to the CA certificate.")
    }
  }

  /// Loads the authority in `directory`, or makes one there when both files are absent. The directory must exist.
  public static func loadOrCreate(
    directory: String, commonName: String = "Meridian mesh CA", days: Int = 3650
  ) throws -> CertificateAuthority {
    let certificateFile = directory + "/" + certificateFileName
    let keyFile = directory + "/" + privateKeyFileName
    let hasCertificate = try PrivateFile.exists(certificateFile)
    let hasKey = try PrivateFile.exists(keyFile)
    if hasCertificate || hasKey {
      return try CertificateAuthority(directory: directory)
    }
    let authority = try CertificateAuthority(commonName: commonName, days: days)
    try authority.save(in: directory)
    return authority
  }

  func save(in directory: String) throws {
    try PrivateFile.write(privateKeyPEM, to: directory + "/" + Self.privateKeyFileName, mode: 0o600)
    try writeCertificate(directory: directory)
  }

  /// Issues a certificate, with a new key, that servers and clients may use.
  /// - Parameters:
  ///   - commonName: who it is for; at most 64 characters.
  ///   - dnsNames: names that a server is reached by; `*` may stand for the first label.
  ///   - ipAddresses: addresses that a server is reached by.
  ///   - days: validity from now on; not positive makes one that has expired already.
  /// - Throws: `TLSError.configuration`.
  public func issue(
    commonName: String, dnsNames: [String] = [], ipAddresses: [String] = [], days: Int = 825
  ) throws -> (certificatePEM: String, privateKeyPEM: String) {
    let issuer = try LibraryCertificate(pem: certificatePEM)
    let issuerKey = try LibraryKey(pem: privateKeyPEM)
    let key = try LibraryKey.make()
    let builder = try CertificateBuilder(subject: commonName, key: key, days: days)
    try builder.add(NID_basic_constraints, "critical,CA:FALSE")
    try builder.add(NID_key_usage, "critical,digitalSignature")
    try builder.add(NID_ext_key_usage, "serverAuth,clientAuth")
    try builder.add(NID_subject_key_identifier, "hash", issuer: issuer)
    try builder.add(NID_authority_key_identifier, "keyid:always", issuer: issuer)
    let names = try dnsNames.map(Self.checkedName) + ipAddresses.map(Self.checkedAddress)
    if !names.isEmpty { try builder.add(NID_subject_alt_name, names.joined(separator: ",")) }
    try builder.sign(issuer: issuer, key: issuerKey)
    return (try builder.certificate.pem() + (issuer.isIssued(by: issuer) ? "" : certificatePEM), try key.pem())
  }

  /// Issues a certificate and writes it to `<directory>/<name>.crt` and its key, for the owner only, to
  /// `<directory>/<name>.key`. Existing files are replaced atomically, the key first.
  /// - Returns: the two paths.
  @discardableResult
  public func issueFiles(
    name: String, directory: String, commonName: String, dnsNames: [String] = [], ipAddresses: [String] = [],
    days: Int = 825
  ) throws -> (certificateFile: String, privateKeyFile: String) {
    let issued = try issue(commonName: commonName, dnsNames: dnsNames, ipAddresses: ipAddresses, days: days)
    let certificateFile = "\(directory)/\(name).crt"
    let keyFile = "\(directory)/\(name).key"
    try PrivateFile.write(issued.privateKeyPEM, to: keyFile, mode: 0o600)
    try PrivateFile.write(issued.certificatePEM, to: certificateFile, mode: 0o644)
    return (certificateFile, keyFile)
  }

  /// Writes the authority's certificate, and not its key, to `<directory>/ca.crt`.
  public func writeCertificate(directory: String) throws {
    let file = directory + "/" + Self.certificateFileName
    if try PrivateFile.exists(file), try PrivateFile.read(file) == certificatePEM { return }
    try PrivateFile.write(certificatePEM, to: file, mode: 0o644)
  }

  /// Issues files as `issueFiles` does, unless there are some that have all of these names and hold for another month, or for half
  /// of `days` if those are 90 at most.
  /// - Parameter replacesOthers: also replace files that another authority issued; they are left alone otherwise.
  /// - Returns: whether new ones were issued.
  @discardableResult
  public func renewFiles(
    name: String, directory: String, commonName: String, dnsNames: [String] = [], ipAddresses: [String] = [],
    days: Int = 825, replacesOthers: Bool = false
  ) throws -> Bool {
    let certificateFile = "\(directory)/\(name).crt"
    let keyFile = "\(directory)/\(name).key"
    if try PrivateFile.exists(certificateFile), try PrivateFile.exists(keyFile) {
      let found: Standing = try standing(
        of: PrivateFile.read(certificateFile), key: PrivateFile.read(keyFile), dnsNames: dnsNames,
        ipAddresses: ipAddresses, days: days)
      if found == .current || found == .foreign && !replacesOthers { return false }
    }
    try issueFiles(
      name: name, directory: directory, commonName: commonName, dnsNames: dnsNames, ipAddresses: ipAddresses, days: days
    )
    return true
  }

  package enum Standing { case current, due, foreign }

  /// Whether a certificate and its key, both in PEM, need to be replaced, by the rule of `renewFiles`.
  package func standing(of pem: String, key: String, dnsNames: [String], ipAddresses: [String], days: Int) throws
    -> Standing
  {
    let issuer: LibraryKey = try LibraryKey(pem: privateKeyPEM)
    guard let certificate = try? LibraryCertificate(pem: pem), let key = try? LibraryKey(pem: key) else {
      return .foreign
    }
    defer { withExtendedLifetime((issuer, certificate, key)) { ERR_clear_error() } }
    guard X509_verify(certificate.handle, issuer.handle) == 1 else { return .foreign }
    if try certificate.isPostdated(issuerPEM: certificatePEM) { return .due }
    let isCurrent: Bool =
      X509_check_private_key(certificate.handle, key.handle) == 1
      && certificate.holds(forHours: days > 90 ? 30 * 24 : days * 12)
      && certificate.names(hosts: dnsNames, addresses: ipAddresses)
    return isCurrent ? .current : .due
  }

  /// A new intermediate CA below this root.
  package func intermediate(for region: String, days: Int) throws -> CertificateAuthority {
    try CertificateAuthority(commonName: RegionIssuer(of: region).commonName, days: days, below: self)
  }

  /// A CRL without entries, in PEM.
  package func emptyRevocations() throws -> String {
    let revocations = Revocations()
    try revocations.add(nil, by: self)
    return try revocations.pems().joined()
  }

  /// The library takes names in a small language of its own, which a name must not be able to speak.
  private static func checkedName(_ name: String) throws(TLSError) -> String {
    let isPlain = name.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
        UInt8(ascii: "*"):
        true
      default: false
      }
    }
    guard isPlain, !name.isEmpty, name.utf8.count <= 253 else { throw .configuration("invalid DNS name \"\(name)\".") }
    return "DNS:" + name
  }

  private static func checkedAddress(_ address: String) throws(TLSError) -> String {
    guard (try? SocketAddress(ipAddress: address, port: 0)) != nil, !address.contains("%") else {
      throw .configuration("invalid IP address \"\(address)\".")
    }
    return "IP:" + address
  }
}
