import COpenSSL

/// The lists of revoked certificates in one file, one for each issuer.
///
/// The library's own check wants a current list of every issuer, and would cut a whole mesh off on the day that one is late.
final class Revocations {
  private var lists: [OpaquePointer] = []

  init() {}

  init(file: String) throws(TLSError) { _ = try LibraryPEM.read(file, "CRL file", .crl, read) }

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
    guard let list = lists.first(where: { X509_NAME_cmp(X509_CRL_get_issuer($0), name) == 0 }) ?? X509_CRL_new() else {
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
