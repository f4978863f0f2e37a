import Catalog

/// What one region must store about another so that their link works: a cluster record, and a peer record with the CAs.
struct PeerPlan {
  private typealias Field = WritableKeyPath<ClusterData, String?>

  private(set) var changes: [RegionChange] = []
  private(set) var notes: [String] = []
  /// The CAs of `other` that `region` trusts for their link afterwards.
  private(set) var authorities: [RegionAuthority] = []

  private let region: JoiningRegion
  private let other: JoiningRegion
  private var record: ClusterData
  private var peer: PeerRegion

  init(of other: JoiningRegion, in region: JoiningRegion, namespaces: [NamespaceName]) throws {
    (self.region, self.other) = (region, other)
    let (knownRecord, knownPeer) = (region.clusters[other.name], region.peers[other.name])
    (record, peer) = (knownRecord ?? ClusterData(), knownPeer ?? PeerRegion())
    if region.preserved == .nothing { try setAddresses() }
    for name in namespaces.map(\.description) where !peer.namespaces.contains(name) { peer.namespaces.append(name) }
    if region.preserved == .addressesAndTrust {
      guard knownPeer != nil else { return }
      authorities = peer.authorities
    } else if region.trust == nil {
      try setFiles()
    } else {
      try setTrust()
    }
    if record != knownRecord {
      changes.append(
        try RegionChange(
          region.name,
          "\(knownRecord == nil ? "new" : "changed") cluster \(other.name) at \(record.brokerServiceUrlTls ?? "")",
          knownRecord == nil ? "PUT" : "POST", AdminPath.pulsar(["clusters", other.name]), record))
    }
    guard region.trust != nil, peer != knownPeer else { return }
    let (before, after) = (Set(knownPeer?.authorities.map(\.fingerprint) ?? []), Set(authorities.map(\.fingerprint)))
    let removed = before.subtracting(after).sorted().map { "; removed SHA-256 \($0)" }.joined()
    let what = before == after ? "peer \(other.name)" : "trust in the CA of \(other.name), for its link only\(removed)"
    var change = try RegionChange(
      region.name, "\(knownPeer == nil ? "new" : "changed") \(what)", "PUT", AdminPath.meridian(["peers", other.name]),
      peer)
    change.isDetail = before == after
    // Another command may add a namespace at the same time.
    change.query = ["keepNamespaces": "true"]
    changes.append(change)
  }

  /// Whether `region` stores the CAs of `other`, rather than relying on a CA that both use.
  private static func storesAuthorities(of other: JoiningRegion, in region: JoiningRegion) -> Bool {
    guard let own = region.trust, let theirs = other.trust else { return false }
    // A CA that was appended to the trust file is stored too, because a renewal may overwrite that file.
    return region.peers[other.name]?.authorities.isEmpty == false
      || !theirs.inUse.allSatisfy { own.inUse.contains($0) && own.trusted.contains($0) }
  }

  private mutating func setAddresses() throws {
    let found = try other.addresses()
    var written = peer.discovered ?? ClusterData()
    func isOperators(_ field: Field) -> Bool {
      record[keyPath: field] ?? "" != "" && record[keyPath: field] != written[keyPath: field]
    }
    let linkFields: [Field] = [\.brokerServiceUrlTls, \.listenerName, \.proxyServiceUrl, \.proxyProtocol]
    var fields: [Field] = [\.serviceUrl, \.serviceUrlTls]
    if other.linkURL != nil {
      // These are the operator's from here on, so that a later `join` without the flag keeps them.
      for field in linkFields where field != \.listenerName || found.listenerName != nil {
        (record[keyPath: field], written[keyPath: field]) = (found[keyPath: field], nil)
      }
    } else if !isOperators(\.brokerServiceUrlTls) {
      fields += linkFields
    } else if let kept = record.brokerServiceUrlTls, kept != found.brokerServiceUrlTls {
      notes.append(
        "\(region.name) keeps its configured address for \(other.name), \(kept). "
          + "To change it, add --link-url \(other.name)=pulsar+ssl://HOST:PORT.")
    }
    for field in fields where !isOperators(field) {
      (record[keyPath: field], written[keyPath: field]) = (found[keyPath: field], found[keyPath: field])
    }
    record.brokerClientTlsEnabled = true
    peer.discovered = written
  }

  private mutating func setTrust() throws {
    // An existing link to a region with the same CA keeps its role, and with it its grants.
    let isNew = region.clusters[other.name]?.isJoined != true
    if Self.storesAuthorities(of: region, in: other)
      || isNew && (other.trust != nil || other.authentication.acceptsCertificates)
    {
      peer.certificateOnly = true
    }
    if let theirs = other.trust, Self.storesAuthorities(of: other, in: region) {
      guard theirs.linkNames.contains(other.name) || other.clusters[region.name]?.brokerClientCertificateFilePath != nil
      else {
        throw MeshError(
          "the certificate of region \(other.name) must have \(other.name) as its common name or as a DNS name; "
            + "`meridian certs issue \(other.name)` issues one")
      }
      let own = Set(region.trust?.inUse ?? []).subtracting(theirs.inUse)
      let offered = theirs.authorities.filter { !own.contains($0.fingerprint) }
      if theirs.inUse.contains(where: {
        region.trust?.trusted.contains($0) == true && region.trust?.inUse.contains($0) == false
      }) {
        notes.append(
          "The trust file of \(region.name) contains the CA of \(other.name), which can therefore issue client certificates "
            + "for \(region.name). The link does not need that entry.")
      }
      if Set(offered) != Set(peer.authorities) { peer.authorities = offered }
    }
    authorities = peer.authorities
  }

  /// An earlier release has no default for the link's certificate, so its record must specify the files.
  private mutating func setFiles() throws {
    let files = [
      record.brokerClientCertificateFilePath, record.brokerClientKeyFilePath, record.brokerClientTrustCertsFilePath,
    ]
    if files.contains(where: { $0 ?? "" == "" }) {
      guard let certificates = region.certificates else {
        throw MeshError(
          """
          region \(region.name) has no certificates that \(other.name) could verify, and it runs a version that \
          cannot exchange CA certificates; upgrade it, or start it with --tls-cert, --tls-key and --tls-trust
          """)
      }
      record.brokerClientCertificateFilePath = certificates.chain
      record.brokerClientKeyFilePath = certificates.key
      record.brokerClientTrustCertsFilePath = certificates.trusted
    }
    if region.clusters[other.name] == nil, region.authentication.hasOwnCredential,
      other.authentication.acceptsCertificates
    {
      record.authenticateByCertificate()
    }
  }
}
