import COpenSSL
import Foundation
import TestSupport
import Testing

@testable import Transport

@Suite(.oneCore) struct CertificateAuthorityTests {
  @Test func isMadeOnceAndLoadedLater() throws {
    try TemporaryDirectory.with { directory in
      let made = try CertificateAuthority.loadOrCreate(directory: directory.path)
      let loaded = try CertificateAuthority.loadOrCreate(directory: directory.path)
      #expect(made.certificatePEM == loaded.certificatePEM && made.privateKeyPEM == loaded.privateKeyPEM)
      let mode = try FileManager.default.attributesOfItem(atPath: directory.file("ca.key"))[.posixPermissions]
      #expect(mode as? Int == 0o600)
      #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted() == ["ca.crt", "ca.key"])
      try CertificateAuthority().privateKeyPEM.write(
        toFile: directory.file("ca.key"), atomically: true, encoding: .utf8)
      let error = #expect(throws: TLSError.self) { try CertificateAuthority(directory: directory.path) }
      #expect(error?.description.contains("does not belong") == true)
    }
  }

  @Test func aChainEndsWithTheFirstOfItsCertificates() throws {
    try TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority.loadOrCreate(directory: directory.path)
      var chain = ""
      for days in [400, 20, 100] {
        _ = try authority.renewFiles(name: "a\(days)", directory: directory.path, commonName: "a", days: days)
        chain += try String(contentsOfFile: directory.file("a\(days).crt"), encoding: .utf8)
      }
      try chain.write(toFile: directory.file("chain.crt"), atomically: true, encoding: .utf8)
      let end = try #require(CertificateEnd(file: directory.file("chain.crt")))
      let days = (Double(end.expiresAtMs) / 1000 - Date().timeIntervalSince1970) / 86_400
      #expect(abs(days - 20) < 0.1)
      #expect(CertificateEnd(file: directory.file("ca.key")) == nil)
    }
  }

  @Test func whatCannotBeLookedAtIsNotReplaced() throws {
    try TemporaryDirectory.with { directory in
      // A link to itself: whether there is a file behind it cannot be told.
      for name in ["ca.crt", "a.crt"] {
        try FileManager.default.createSymbolicLink(atPath: directory.file(name), withDestinationPath: name)
      }
      #expect(throws: TLSError.self) { try CertificateAuthority.loadOrCreate(directory: directory.path) }
      #expect(throws: TLSError.self) {
        try CertificateAuthority().renewFiles(name: "a", directory: directory.path, commonName: "a")
      }
      #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted() == ["a.crt", "ca.crt"])
    }
  }

  @Test func filesAreRenewedWhenTheyEndSoonOrLackAName() throws {
    try TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority.loadOrCreate(directory: directory.path)
      func renew(_ authority: CertificateAuthority, _ addresses: [String], days: Int = 825) throws -> Bool {
        try authority.renewFiles(
          name: "a", directory: directory.path, commonName: "a", dnsNames: ["localhost"], ipAddresses: addresses,
          days: days)
      }
      #expect(try renew(authority, ["127.0.0.1"], days: 20))
      #expect(try renew(authority, ["127.0.0.1"]))
      #expect(try !renew(authority, ["127.0.0.1"]))
      #expect(try renew(authority, ["127.0.0.1", "10.0.0.21", "::1"]))
      #expect(try !renew(authority, ["10.0.0.21", "::1"]))
      // Who put another authority's certificate there wants it.
      #expect(try !renew(CertificateAuthority(), ["10.0.0.22"]))
      _ = try TLSContext(
        TLSConfiguration(certificateChainFile: directory.file("a.crt"), privateKeyFile: directory.file("a.key")),
        role: .server)
    }
  }

  @Test func aCertificateThatIsNotYetValidIsDue() throws {
    let authority = try CertificateAuthority()
    let key = try LibraryKey.make()
    let builder = try CertificateBuilder(subject: "a", key: key, days: 1825)
    _ = X509_time_adj_ex(X509_getm_notBefore(builder.certificate.handle), 1000, 0, nil)
    try builder.sign(
      issuer: LibraryCertificate(pem: authority.certificatePEM), key: LibraryKey(pem: authority.privateKeyPEM))
    let standing = try authority.standing(
      of: builder.certificate.pem(), key: key.pem(), dnsNames: [], ipAddresses: [], days: 825)
    #expect(standing == .due)
  }

  @Test func aDirectoryOfARegionHasNoKeyOfTheAuthority() throws {
    try TemporaryDirectory.with { directory in
      func supply(_ authority: CertificateAuthority) throws -> Bool {
        try authority.writeCertificate(directory: directory.path)
        return try authority.renewFiles(
          name: "us", directory: directory.path, commonName: "us", dnsNames: ["localhost"], replacesOthers: true)
      }
      let authority = try CertificateAuthority()
      #expect(try supply(authority))
      #expect(try !supply(authority))
      #expect(
        try FileManager.default.contentsOfDirectory(atPath: directory.path).sorted() == ["ca.crt", "us.crt", "us.key"])
      // An authority that was replaced replaces everything.
      let next = try CertificateAuthority()
      #expect(try supply(next))
      #expect(try String(contentsOfFile: directory.file("ca.crt"), encoding: .utf8) == next.certificatePEM)
    }
  }

  @Test func nobodyIsAskedForThePasswordOfAKey() throws {
    try TemporaryDirectory.with { directory in
      let files = try CertificateAuthority().issueFiles(name: "a", directory: directory.path, commonName: "a")
      let encrypted = directory.file("encrypted.key")
      let openssl = Process()
      openssl.executableURL = URL(fileURLWithPath: "/usr/bin/openssl")
      openssl.arguments = [
        "pkey", "-in", files.privateKeyFile, "-aes256", "-passout", "pass:secret", "-out", encrypted,
      ]
      try openssl.run()
      openssl.waitUntilExit()
      try #require(openssl.terminationStatus == 0)
      let configuration = TLSConfiguration(certificateChainFile: files.certificateFile, privateKeyFile: encrypted)
      let error = #expect(throws: TLSError.self) { try TLSContext(configuration, role: .server) }
      #expect(error?.description.contains("` is encrypted") == true)
      let text = try String(contentsOfFile: encrypted, encoding: .utf8)
      #expect(throws: TLSError.self) { try LibraryKey(pem: text) }
    }
  }

  @Test func refusesNamesThatAreNone() throws {
    let authority = try CertificateAuthority()
    for name in ["", "a,IP:1.2.3.4", "a b", "ä.test"] {
      #expect(throws: TLSError.self) { try authority.issue(commonName: "x", dnsNames: [name]) }
    }
    for address in ["", "1.2.3", "localhost", "1.2.3.4,DNS:evil"] {
      #expect(throws: TLSError.self) { try authority.issue(commonName: "x", ipAddresses: [address]) }
    }
    #expect(throws: TLSError.self) { try authority.issue(commonName: "") }
    #expect(throws: TLSError.self) { try authority.issue(commonName: String(repeating: "x", count: 65)) }
    #expect(throws: TLSError.self) { try authority.issue(commonName: "x", days: .max) }
  }

  @Test func filesThatDoNotFitAreNamed() throws {
    try TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority.loadOrCreate(directory: directory.path)
      try authority.issueFiles(name: "a", directory: directory.path, commonName: "a")
      try authority.issueFiles(name: "b", directory: directory.path, commonName: "b")
      func message(_ configuration: TLSConfiguration, _ role: TLSContext.Role) -> String {
        let error = #expect(throws: TLSError.self) { try TLSContext(configuration, role: role) }
        return error?.description ?? ""
      }
      let a = directory.file("a.crt")
      let b = directory.file("b.key")
      #expect(message(TLSConfiguration(certificateChainFile: a, privateKeyFile: b), .server).contains(b))
      #expect(message(TLSConfiguration(certificateChainFile: a), .server).contains("without a private key"))
      #expect(message(TLSConfiguration(), .server).contains("needs a certificate"))
      #expect(message(TLSConfiguration(trustRootsFile: directory.file("none")), .client).contains("none"))
      let asking = TLSConfiguration(
        certificateChainFile: a, privateKeyFile: directory.file("a.key"), clientAuth: .required)
      #expect(message(asking, .server).contains("trusted CA certificates"))
    }
  }
}
