import COpenSSL
import Glibc

/// A directory with a root authority, its list of revoked certificates, and below `regions` an intermediate one for each region.
/// The root's key is needed only for what the root itself issues or revokes. Everything blocks.
package struct MeshAuthority {
  let directory: String

  package init(directory: String) { self.directory = directory }

  private var rootFile: String { directory + "/ca.crt" }
  private var revocationsFile: String { directory + "/ca.crl" }

  private func folder(_ issuer: RegionIssuer) -> String { "\(directory)/regions/\(issuer.region)" }

  /// Makes what is missing, and replaces an intermediate authority that is revoked. Returns the new files.
  package func initialize(regions: [String], commonName: String, days: Int) throws -> [String] {
    try locked {
      var made = try [rootFile, revocationsFile].filter { try !PrivateFile.exists($0) }
      func root() throws -> CertificateAuthority {
        try .loadOrCreate(directory: directory, commonName: commonName, days: days)
      }
      if !made.isEmpty { try list(nil, by: root()) }
      for issuer in regions.map(RegionIssuer.init(of:)) {
        let file = folder(issuer) + "/ca.crt"
        guard try !PrivateFile.exists(file) || isRevoked(LibraryCertificate.chain(in: file)) else { continue }
        guard try LibraryCertificate.chain(in: rootFile).prefix(1).allSatisfy({ X509_get_pathlen($0.handle) != 0 })
        else {
          throw TLSError.configuration(
            "the root CA in \(directory) does not allow intermediate CAs; to replace it, see docs/guides/certificates.md#rotate-a-ca."
          )
        }
        for path in [directory + "/regions", folder(issuer)] { mkdir(path, 0o700) }
        let authority = try CertificateAuthority(commonName: issuer.commonName, days: days, below: root())
        try authority.save(in: folder(issuer))
        try list(nil, by: authority)
        made.append(file)
      }
      return made
    }
  }

  /// Whether the name is `REGION` or `ROLE@REGION` of a region with an intermediate authority.
  package func hasIntermediate(for name: String) throws -> Bool {
    let issuer = RegionIssuer(of: name)
    return try !issuer.region.contains("/") && issuer.region != ".." && PrivateFile.exists(folder(issuer) + "/ca.crt")
  }

  package func issuer(of name: String) throws -> CertificateAuthority {
    guard try hasIntermediate(for: name) else { return try CertificateAuthority(directory: directory) }
    let issuer = RegionIssuer(of: name)
    guard try !isRevoked(LibraryCertificate.chain(in: folder(issuer) + "/ca.crt")) else {
      throw TLSError.configuration(
        "the CA of \(issuer.region) is revoked; `meridian certs init \(issuer.region)` creates a new one.")
    }
    return try CertificateAuthority(directory: folder(issuer))
  }

  /// Copies what everybody may have: the root's certificate and the list. Revocations that are only in `output` stay.
  package func publish(to output: String) throws {
    for name in ["/ca.crt", "/ca.crl"] where try PrivateFile.exists(directory + name) {
      var text = try PrivateFile.read(directory + name)
      if name == "/ca.crl" {
        let all: Revocations = try revocations()
        if let present = try? Revocations(file: output + name) { all.keep(from: present) }
        text = try all.pems().joined()
      }
      if (try? PrivateFile.read(output + name)) != text { try PrivateFile.write(text, to: output + name, mode: 0o644) }
    }
  }

  /// Replaces `NAME.crt` and `NAME.key` after half of their lifetime, with the same names and as long a life.
  /// - Parameter isForced: also sooner, and also what another authority has issued.
  /// - Returns: whether there are new ones.
  package func renew(_ file: String, isForced: Bool) throws -> Bool {
    let chain = try LibraryCertificate.chain(in: file)
    let (old, subject) = (chain[0], chain[0].subject)
    guard let name = subject.commonName, !old.isAuthority, file.hasSuffix(".crt") else {
      throw TLSError.configuration("\(file) is not a server or client certificate in a file named NAME.crt.")
    }
    guard try !isRevoked(chain) else {
      throw TLSError.configuration("\(file) is revoked; `meridian certs issue` issues a new one.")
    }
    let keyFile = file.dropLast(3) + "key"
    var isDue: Bool = true
    // Or whoever can write the file would get any name: certificates are public.
    if !isForced {
      let issuerPEM: String = try PrivateFile.read(signer(of: old, in: file) + "/ca.crt")
      isDue = try old.isPostdated(issuerPEM: issuerPEM) || !old.holds(forHours: old.days * 12)
      let key = try LibraryKey(pem: PrivateFile.read(String(keyFile)))
      guard withExtendedLifetime((old, key), { X509_check_private_key(old.handle, key.handle) == 1 }) else {
        throw TLSError.configuration("\(keyFile) is not the key of \(file); `meridian certs issue` replaces both.")
      }
    }
    guard isDue else { return false }
    let new = try issuer(of: name).issue(
      commonName: name, dnsNames: subject.dnsNames, ipAddresses: subject.ipAddresses, days: max(1, old.days))
    try CertificateHistory(of: file).keep(old)
    try PrivateFile.write(new.privateKeyPEM, to: String(keyFile), mode: 0o600)
    try PrivateFile.write(new.certificatePEM, to: file, mode: 0o644)
    return true
  }

  /// Revokes the first certificate in a file, and so all that it has issued, and the certificates that it has replaced.
  /// - Returns: the file of the list, the serial numbers of those predecessors, and why others could not be revoked.
  package func revoke(_ file: String) throws -> (list: String, predecessors: [String], failures: [String]) {
    let certificate = try LibraryCertificate.chain(in: file)[0]
    guard !certificate.isIssued(by: certificate) else {
      throw TLSError.configuration(
        "\(file) is a root CA, which cannot be revoked; to replace it, see docs/guides/certificates.md#rotate-a-ca.")
    }
    try locked { try list(certificate, by: CertificateAuthority(directory: signer(of: certificate, in: file))) }
    // The file may be a copy of the one in this directory.
    let files: [String] = [file, "\(directory)/\(certificate.subject.commonName ?? "").crt"]
    var seen: Set<String> = []
    var (revoked, failures): ([String], [String]) = ([], [])
    for old in try files.flatMap({ try CertificateHistory(of: $0).predecessors(of: certificate) }) {
      guard seen.insert(old.fingerprint).inserted, try !isRevoked([old]) else { continue }
      let serial: String = try old.serialNumber()
      do {
        try locked { try list(old, by: CertificateAuthority(directory: signer(of: old, in: "it"))) }
        revoked.append(serial)
      } catch {
        failures.append("failed to revoke the earlier certificate \(serial) of \(old.issuer): \(error)")
      }
    }
    return (revocationsFile, revoked, failures)
  }

  package func isRevoked(_ chain: [LibraryCertificate]) throws -> Bool {
    let revocations = try revocations()
    return chain.contains { revocations.contains($0.handle) }
  }

  /// Whether the root or an intermediate authority here has issued the first certificate in a file.
  package func hasIssued(_ file: String) -> Bool {
    (try? signer(of: LibraryCertificate.chain(in: file)[0], in: file)) != nil
  }

  /// The directory of the authority that has issued it, and had the right to.
  private func signer(of certificate: LibraryCertificate, in file: String) throws -> String {
    let name = certificate.subject.commonName ?? ""
    for place in try [directory] + (hasIntermediate(for: name) ? [folder(RegionIssuer(of: name))] : [])
    where try certificate.isIssued(by: LibraryCertificate.chain(in: place + "/ca.crt")[0]) { return place }
    throw TLSError.configuration("\(file) was not issued by the CA in \(directory); specify its CA with --dir.")
  }

  private func revocations() throws -> Revocations {
    for file in [revocationsFile, Revocations.copy(of: revocationsFile)] where try PrivateFile.exists(file) {
      return try Revocations(file: file)
    }
    return Revocations()
  }

  private func list(_ certificate: LibraryCertificate?, by authority: CertificateAuthority) throws {
    let revocations = try revocations()
    try revocations.add(certificate, by: authority)
    try revocations.write(to: revocationsFile)
    if certificate != nil { try revocations.write(to: Revocations.copy(of: revocationsFile)) }
  }

  /// Of two that write the list at once, one would undo the other.
  private func locked<Value>(_ body: () throws -> Value) throws -> Value {
    let descriptor = open(directory, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      throw TLSError.configuration("cannot open \(directory): \(String(cString: strerror(errno))).")
    }
    defer { close(descriptor) }
    flock(descriptor, LOCK_EX)
    return try body()
  }
}
