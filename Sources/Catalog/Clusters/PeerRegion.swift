import JSONCoding

/// What a region stores about another region that it was joined with.
///
/// It is separate from the cluster record, which Pulsar's tools and earlier releases replace as a whole.
package struct PeerRegion: Codable, Hashable, Sendable {
  /// The most CAs that a region may announce.
  package static let maximumAuthorities: Int = 16
  /// The longest certificate, in bytes of PEM.
  package static let maximumCertificateSize: Int = 8192

  /// The peer's CAs, which are trusted for its link only. Empty if both regions use the same CA.
  @Defaulted package var authorities: [RegionAuthority] = []
  /// Whether the link authenticates with its certificate alone, and never with the brokers' own credential.
  @Defaulted package var certificateOnly: Bool = false
  /// Namespaces that the peer may replicate into even if this region does not replicate them back.
  @Defaulted package var namespaces: [String] = []
  /// The addresses that `join` last wrote to the cluster record. Any other address there was set by an operator.
  package var discovered: ClusterData?
  /// The fingerprints of the next CAs that this region has announced to the peer. Not every broker has them in its files yet.
  package private(set) var offered: [String]?

  package init() {}

  /// The fingerprints of the CAs that this region must not treat as its own.
  package var foreignFingerprints: [String] { authorities.filter { $0.isDisputed != true }.map(\.fingerprint) }

  /// Call it before the peer learns of these CAs.
  package mutating func noteOffered(_ fingerprints: [String]) {
    let known: [String] = offered ?? []
    let new: [String] = fingerprints.filter { !known.contains($0) }
    if !new.isEmpty { offered = Array((known + new).suffix(2 * Self.maximumAuthorities)) }
  }

  /// Applies the peer's announcement of its current CAs. The others are retired, and remain trusted for the overlap period,
  /// because the peer's brokers do not switch at the same moment.
  /// - Parameter own: the fingerprints that this region announces itself. Anyone can announce a certificate without its key.
  package mutating func accept(_ announced: [RegionAuthority], nowMs: Int64, own: Set<String> = []) {
    let current = Set(announced.map(\.fingerprint))
    for index in authorities.indices {
      let isCurrent = current.contains(authorities[index].fingerprint)
      authorities[index].retiredAtMs = isCurrent ? nil : authorities[index].retiredAtMs ?? nowMs
    }
    for authority in announced where !authorities.contains(where: { $0.fingerprint == authority.fingerprint }) {
      var added: RegionAuthority = authority
      if own.contains(added.fingerprint) || offered?.contains(added.fingerprint) == true { added.isDisputed = true }
      authorities.append(added)
    }
    // A peer must not be able to grow the record without limit.
    while authorities.count > 2 * Self.maximumAuthorities,
      let oldest = authorities.compactMap(\.retiredAtMs).min(),
      let index = authorities.firstIndex(where: { $0.retiredAtMs == oldest })
    {
      authorities.remove(at: index)
    }
  }

  /// Removes the CAs that were retired at or before a time.
  package mutating func dropRetired(untilMs: Int64) {
    authorities.removeAll { $0.retiredAtMs.map { $0 <= untilMs } ?? false }
  }
}

/// A CA certificate of a region.
package struct RegionAuthority: Codable, Hashable, Sendable {
  package var pem: String
  /// SHA-256. A region that receives a certificate derives this field and the next two from `pem`.
  @Defaulted package var fingerprint: String = ""
  @Defaulted package var subject: String = ""
  package var expiresAtMs: Int64?
  /// When the region stopped announcing it.
  package var retiredAtMs: Int64?
  /// Set if the region that stores it had announced it first. That region keeps announcing it.
  package var isDisputed: Bool?

  package init(pem: String, fingerprint: String, subject: String, expiresAtMs: Int64) {
    self.pem = pem
    self.fingerprint = fingerprint
    self.subject = subject
    self.expiresAtMs = expiresAtMs
  }
}

/// A region's own CAs: the answer to `GET /meridian/v1/trust`.
package struct RegionTrust: Codable, Hashable, Sendable {
  /// The CAs that peers should trust for this region.
  package var authorities: [RegionAuthority]
  /// Fingerprints of the CAs that the brokers' current certificates chain to.
  package var inUse: [String]
  /// Fingerprints of the CAs that the broker trusts for clients.
  package var trusted: [String]
  /// The common name and DNS names of the certificate that links present.
  package var linkNames: [String]

  package init(authorities: [RegionAuthority], inUse: [String], trusted: [String], linkNames: [String]) {
    (self.authorities, self.inUse, self.trusted, self.linkNames) = (authorities, inUse, trusted, linkNames)
  }

  /// Adds the CAs that the region's other brokers use.
  package mutating func add(usedByOtherBrokers others: [RegionAuthority]) {
    for other in others {
      if !authorities.contains(where: { $0.fingerprint == other.fingerprint }) { authorities.append(other) }
      if !inUse.contains(other.fingerprint) { inUse.append(other.fingerprint) }
    }
    inUse.sort()
  }
}

/// Why a region cannot replicate to a peer: an item of the answer to `POST /meridian/v1/peers/{region}/check`.
package struct LinkFault: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The step that failed.
  package enum Kind: String, Codable, Sendable {
    case configuration, dns, port, certificate, permission
    /// Something answered, but not a broker of that region.
    case address
  }

  package var kind: Kind
  package var reason: String

  package init(_ kind: Kind, _ reason: String) { (self.kind, self.reason) = (kind, reason) }

  package var description: String { "\(kind == .dns ? "DNS" : kind.rawValue): \(reason)" }
}
