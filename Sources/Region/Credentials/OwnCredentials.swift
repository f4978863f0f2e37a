import Access
import Catalog
import EventLoops
import FoundationEssentials
import MetadataStore
import Transport

/// Collects the public keys, CAs and CRLs of this region's running brokers.
///
/// Each broker of a cluster publishes its own under a lease. Other regions get the union, so they get the same answer from
/// every broker while a new key or CRL is being rolled out.
package actor OwnCredentials {
  private typealias Certificates = (authorities: [AuthorityCertificate], revocations: [String])

  private static let prefix: String = "/issued-credentials/"

  private let configuration: StandaloneConfiguration
  private let tls: TLSConfiguration
  private let incarnation: UInt64
  private let doorkeeper: Doorkeeper
  private let peerTrust: PeerTrust
  private let metadata: any MetadataStore
  private let publishing: ConcurrencyLimit = ConcurrencyLimit(1)
  private var parsed: (files: [Data?], certificates: Certificates)?
  private var foreign: Set<String> = []
  private var lease: MetadataLease?

  package init(
    _ configuration: StandaloneConfiguration, tls: TLSConfiguration, incarnation: UInt64, doorkeeper: Doorkeeper,
    peerTrust: PeerTrust, metadata: any MetadataStore
  ) {
    (self.configuration, self.tls, self.incarnation) = (configuration, tls, incarnation)
    (self.doorkeeper, self.peerTrust, self.metadata) = (doorkeeper, peerTrust, metadata)
  }

  /// - Parameter publishes: whether other brokers need this one's part.
  func offer(publishes: Bool) async throws -> CredentialOffer {
    var offer: CredentialOffer = doorkeeper.offer(incarnation: incarnation)
    guard offer.authenticates else { return offer }
    let certificates: Certificates = try await readCertificates()
    offer.credentials.authorities = certificates.authorities.filter { !foreign.contains($0.fingerprint) }.map(\.pem)
    offer.credentials.revocations = certificates.revocations
    offer.credentials.reservedRoles.append(configuration.clusterName)
    offer.credentials = offer.credentials.withinLimits()
    guard configuration.metadataStoreUrl != nil, publishes else { return offer }
    offer.credentials = try await publishing.withSlot { @Sendable [own = offer.credentials] in
      try await self.union(with: own)
    }
    return offer
  }

  private func readCertificates() async throws -> Certificates {
    do {
      parsed = try await NIOThreadPool.singleton.runIfActive { [tls, parsed] in
        let files: [Data?] = [tls.trustRootsFile, tls.rules.revocationsFile].map {
          $0.flatMap(FileManager.default.contents)
        }
        guard files != parsed?.files else { return parsed }
        let roots: [LibraryCertificate] = try tls.trustRootsFile.map { try LibraryCertificate.chain(in: $0) } ?? []
        let lists: [String] = try tls.rules.revocationsFile.map(ClientTrust.revocations) ?? []
        return (files, (try roots.map { try AuthorityCertificate($0) }, lists))
      }
      foreign = try await peerTrust.foreignAuthorities()
    } catch {
      // As the TLS ports do, keep the last files that were valid. The certificate watch reports the error.
      guard parsed != nil else { throw error }
    }
    return parsed?.certificates ?? ([], [])
  }

  private func union(with own: IssuedCredentials) async throws -> IssuedCredentials {
    let key: String = Self.prefix + configuration.brokerName
    var parts: [String: IssuedCredentials] = [:]
    for record in try await metadata.list(prefix: Self.prefix) {
      parts[record.key] = try PolicyJSON.decode(IssuedCredentials.self, from: record.value, what: record.key)
    }
    if parts.updateValue(own, forKey: key) != own || lease?.isExpired != false {
      if lease?.isExpired != false {
        lease = try await metadata.grantLease(ttl: configuration.metadataStoreSessionTimeout)
      }
      try await metadata.put(key, PolicyJSON.encode(own), expected: .any, lease: lease)
    }
    let all: [IssuedCredentials] = parts.sorted { $0.key < $1.key }.map(\.value)
      .filter { $0.incarnation == own.incarnation }
    return all.reduce(into: all.first ?? own) { $0.formUnion($1) }.withinLimits()
  }
}
