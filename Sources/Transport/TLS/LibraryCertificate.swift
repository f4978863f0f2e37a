import COpenSSL
import Glibc

/// Owns one `X509`.
package final class LibraryCertificate {
  let handle: OpaquePointer

  init(_ handle: OpaquePointer) { self.handle = handle }

  /// Reads one PEM block from an OpenSSL stream.
  convenience init?(reading stream: OpaquePointer) {
    guard let handle = PEM_read_bio_X509_AUX(stream, nil, LibraryText.noPassword, nil) else { return nil }
    self.init(handle)
  }

  /// The first certificate in a text.
  convenience init(pem: String) throws(TLSError) {
    guard let first = try Self.all(inText: pem).first else {
      throw .configuration("the text contains no certificate in PEM format.")
    }
    withExtendedLifetime(first) { _ = X509_up_ref(first.handle) }
    self.init(first.handle)
  }

  deinit { X509_free(handle) }

  /// Those in a file: one at least. Blocks.
  package static func chain(in file: String) throws(TLSError) -> [LibraryCertificate] {
    try LibraryPEM.read(file, "certificate file", .certificate, LibraryCertificate.init(reading:))
  }

  package static func all(inText text: String) throws(TLSError) -> [LibraryCertificate] {
    try LibraryPEM.read(text: text, .certificate, LibraryCertificate.init(reading:))
  }

  /// The earliest `notAfter` of an OpenSSL chain; nil if it is empty.
  static func earliestExpiryMs(ofChain chain: OpaquePointer?) -> Int64? {
    var expiries: [Int64] = []
    while let certificate = meridian_chain_at(chain, Int32(expiries.count)) {
      expiries.append(milliseconds(X509_get0_notAfter(certificate)))
    }
    return expiries.min()
  }

  func pem() throws(TLSError) -> String { try LibraryText.writing { PEM_write_bio_X509($0, handle) } }

  package var subject: TLSPeer { TLSCertificateNames(handle).peer }
  package var isAuthority: Bool { X509_check_ca(handle) != 0 }
  package var expiresAtMs: Int64 { Self.milliseconds(X509_get0_notAfter(handle)) }
  var startsAtMs: Int64 { Self.milliseconds(X509_get0_notBefore(handle)) }
  /// Its whole life.
  var days: Int { Int((expiresAtMs - startsAtMs) / 86_400_000) }

  /// SHA-256, in the format of `openssl x509 -fingerprint`.
  package var fingerprint: String { withExtendedLifetime(self) { Self.fingerprint(of: handle) } }

  static func fingerprint(of certificate: OpaquePointer) -> String {
    var (digest, length) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), UInt32(0))
    X509_digest(certificate, EVP_sha256(), &digest, &length)
    return digest.prefix(Int(length)).map { ($0 < 16 ? "0" : "") + String($0, radix: 16, uppercase: true) }
      .joined(separator: ":")
  }

  /// The issuer's common name.
  package var issuer: String {
    var text = ""
    withUnsafeMutablePointer(to: &text) { text in
      meridian_x509_common_name(X509_get_issuer_name(handle), text) { text, _, bytes, length in
        text?.assumingMemoryBound(to: String.self).pointee = String(
          decoding: UnsafeBufferPointer(start: bytes, count: Int(length)), as: UTF8.self)
      }
    }
    return text
  }

  package func serialNumber() throws(TLSError) -> String {
    try LibraryText.writing { min(1, i2a_ASN1_INTEGER($0, X509_get_serialNumber(handle))) }
  }

  package func isIssued(by issuer: LibraryCertificate) -> Bool {
    X509_verify(handle, X509_get0_pubkey(issuer.handle)) == 1
  }

  /// Whether one of the CRLs in a PEM text lists it.
  package func isRevoked(by lists: String) throws(TLSError) -> Bool { try Revocations(pems: [lists]).contains(handle) }

  /// Whether it is valid for so long from now on.
  func holds(forHours hours: Int) -> Bool { expiresAtMs / 1000 > time(nil) + hours * 3600 }

  /// Whether it is not yet valid although its issuer is. If neither is, this clock may be behind, and a new one would not help.
  func isPostdated(issuerPEM: String) throws -> Bool {
    let nowMs: Int64 = Int64(time(nil)) * 1000
    guard startsAtMs > nowMs else { return false }
    return try LibraryCertificate(pem: issuerPEM).startsAtMs <= nowMs
  }

  /// Whether a server with this certificate is believed to be each of these.
  func names(hosts: [String], addresses: [String]) -> Bool {
    let flags = UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT)
    return hosts.allSatisfy { X509_check_host(handle, $0, 0, flags, nil) == 1 }
      && addresses.allSatisfy { X509_check_ip_asc(handle, $0, 0) == 1 }
  }

  private static func milliseconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64 {
    var parts = tm()
    return ASN1_TIME_to_tm(time, &parts) == 1 ? Int64(timegm(&parts)) * 1000 : 0
  }
}
