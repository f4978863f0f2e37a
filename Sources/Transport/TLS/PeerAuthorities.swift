import COpenSSL
import EventLoops

/// The CAs of other regions. Each region has a certificate store of its own, so that its CAs verify nothing else.
///
/// TLS contexts consult it in every handshake, so a change needs no reload. Thread-safe.
package final class PeerAuthorities: Sendable, Equatable {
  /// The region and the CA that a certificate was verified with.
  struct Proof {
    let region: String
    let fingerprint: String
  }

  /// Owns one `X509_STORE`, which does not change after its creation.
  final class Store: @unchecked Sendable {
    let handle: OpaquePointer
    let fingerprints: Set<String>

    init(_ pems: [String]) throws(TLSError) {
      let certificates = try pems.map { pem throws(TLSError) in try LibraryCertificate(pem: pem) }
      guard let handle = X509_STORE_new() else { throw .configuration("failed to allocate a certificate store.") }
      self.handle = handle
      fingerprints = Set(certificates.map(\.fingerprint))
      withExtendedLifetime(certificates) {
        for certificate in certificates { X509_STORE_add_cert(handle, certificate.handle) }
      }
    }

    deinit { X509_STORE_free(handle) }
  }

  /// Keyed by the bytes of the name, because `String` treats different spellings as equal.
  private let stores = NIOLockedValueBox<[[UInt8]: Store]>([:])

  package init() {}

  package static func == (a: PeerAuthorities, b: PeerAuthorities) -> Bool { a === b }

  /// Replaces the CAs (PEM) of all regions. Open connections that were verified with a removed CA close within a second.
  /// - Returns: the regions whose CAs are unreadable and therefore not trusted.
  @discardableResult
  package func replace(with regions: [String: [String]]) -> [String] {
    var (next, unreadable) = ([[UInt8]: Store](), [String]())
    for (region, pems) in regions where !pems.isEmpty {
      do { next[Array(region.utf8)] = try Store(pems) } catch { unreadable.append(region) }
    }
    stores.withLockedValue { $0 = next }
    return unreadable
  }

  var isEmpty: Bool { stores.withLockedValue { $0.isEmpty } }

  func store(of region: String) -> Store? { stores.withLockedValue { $0[Array(region.utf8)] } }

  func isTrusted(_ proof: Proof) -> Bool { store(of: proof.region)?.fingerprints.contains(proof.fingerprint) == true }
}
