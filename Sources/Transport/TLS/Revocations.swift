import COpenSSL

/// The lists of revoked certificates in one file, one for each issuer.
///
/// The library's own check wants a current list of every issuer, and would cut a whole mesh off on the day that one is late.
final class Revocations {
  private var lists: [OpaquePointer] = []

  init() {}

  /// Includes what the file has lost since `meridian certs revoke` wrote it.
  init(file: String) throws(TLSError) {
    _ = try LibraryPEM.read(file, "CRL file", .crl, read)
    guard try PrivateFile.exists(Self.copy(of: file)) else { return }
    keep(from: try Revocations(file: Self.copy(of: file)))
  }

  /// A CA directory's second copy, which survives when another directory's file is copied over the first.
  static func copy(of file: String) -> String { file + ".kept" }

  init(pems: [String]) throws(TLSError) {
    for pem in pems {
      guard try !LibraryPEM.read(text: pem, .crl, read).isEmpty else {
        throw .configuration("the text contains no CRL in PEM format.")
      }
    }
  }

  private func read(_ stream: OpaquePointer) -> Void? {
    guard let list = PEM_read_bio_X509_CRL(stream, nil, LibraryText.noPassword, nil) else { return nil }
    let serial = ASN1_INTEGER_new()
    defer { ASN1_INTEGER_free(serial) }
    // The first lookup sorts the entries, which must not happen on an event loop.
    if serial != nil { X509_CRL_get0_by_serial(list, nil, serial) }
    return lists.append(list)
  }

  deinit { for list in lists { X509_CRL_free(list) } }

  func contains(_ certificate: OpaquePointer) -> Bool {
    lists.contains { X509_CRL_get0_by_cert($0, nil, certificate) == 1 }
  }

  /// Adds the lists of `other` that revoke a certificate that these do not. Returns whether there were any.
  /// - Parameter unlessReplaced: skips a list if its issuer has a later one here, which may omit expired certificates.
  @discardableResult
  func keep(from other: Revocations, unlessReplaced: Bool = false) -> Bool {
    defer { withExtendedLifetime(other) {} }
    let count: Int = lists.count
    for old in other.lists {
      let own: [OpaquePointer] = lists.filter { X509_NAME_cmp(X509_CRL_get_issuer($0), X509_CRL_get_issuer(old)) == 0 }
      let isReplaced: Bool = own.contains {
        ASN1_TIME_compare(X509_CRL_get0_lastUpdate($0), X509_CRL_get0_lastUpdate(old)) > 0
      }
      if unlessReplaced && isReplaced { continue }
      let isCovered: Bool = (0..<Self.count(of: old)).allSatisfy { (index: Int32) -> Bool in
        let entry: OpaquePointer? = OpaquePointer(OPENSSL_sk_value(X509_CRL_get_REVOKED(old), index))
        return own.contains { X509_CRL_get0_by_serial($0, nil, X509_REVOKED_get0_serialNumber(entry)) != 0 }
      }
      if !isCovered, X509_CRL_up_ref(old) == 1 { lists.append(old) }
    }
    return lists.count > count
  }

  private static func count(of list: OpaquePointer) -> Int32 { max(0, OPENSSL_sk_num(X509_CRL_get_REVOKED(list))) }

  func first(ofChain chain: OpaquePointer?) -> OpaquePointer? {
    var index: Int32 = 0
    while let certificate = meridian_chain_at(chain, index) {
      if contains(certificate) { return certificate }
      index += 1
    }
    return nil
  }

  /// Signs the authority's list anew, with one more certificate if one is given.
  func add(_ certificate: LibraryCertificate?, by authority: CertificateAuthority) throws {
    let (issuer, key) = try (
      LibraryCertificate(pem: authority.certificatePEM), LibraryKey(pem: authority.privateKeyPEM)
    )
    let (name, now) = (X509_get_subject_name(issuer.handle), X509_gmtime_adj(nil, 0))
    defer { withExtendedLifetime((issuer, key)) { ASN1_TIME_free(now) } }
    // A file that was appended to has several lists of one issuer, and the longest is the latest.
    let own: [OpaquePointer] = lists.filter { X509_NAME_cmp(X509_CRL_get_issuer($0), name) == 0 }
    guard let list = own.max(by: { Self.count(of: $0) < Self.count(of: $1) }) ?? X509_CRL_new() else {
      throw TLSError.configuration("OpenSSL is out of memory.")
    }
    if !lists.contains(list) { lists.append(list) }
    var steps = [
      X509_CRL_set_version(list, 1), X509_CRL_set_issuer_name(list, name), X509_CRL_set1_lastUpdate(list, now),
      X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(issuer.handle)),
    ]
    if let certificate, !contains(certificate.handle) {
      let entry = X509_REVOKED_new()
      steps += [
        X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(certificate.handle)),
        X509_REVOKED_set_revocationDate(entry, now),
        X509_CRL_add0_revoked(list, entry),
      ]
    }
    guard !steps.contains(0), X509_CRL_sign(list, key.handle, EVP_sha256()) > 0 else {
      throw TLSError.configuration("failed to sign the CRL (\(LibraryErrors.take())).")
    }
  }

  func pems() throws -> [String] {
    try lists.map { list in try LibraryText.writing { PEM_write_bio_X509_CRL($0, list) } }
  }

  func write(to file: String) throws { try PrivateFile.write(pems().joined(), to: file, mode: 0o644) }
}
