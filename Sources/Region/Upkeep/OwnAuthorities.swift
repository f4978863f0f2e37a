import Catalog
import EventLoops
import FoundationEssentials
import Transport

/// Finds the CAs that peers should trust for this region in the broker's certificate files. Thread-safe.
///
/// These are the issuers of its current certificates and, if the trust file has at most eight certificates, the other
/// CAs in it. If two regions announce the same CA, the first keeps announcing it and logs a warning.
struct OwnAuthorities: Sendable {
  private let serverChain: String?
  private let linkChain: String?
  private let trustFile: String?
  private let announcedFile: String?
  /// Parsing takes milliseconds, so it is repeated only when a file has changed.
  private let last = NIOLockedValueBox<(files: [Data?], trust: RegionTrust)?>(nil)

  /// - Parameter announcedFile: the CAs to announce in place of those that are trusted for clients.
  init(server: TLSConfiguration, links: TLSConfiguration?, announcedFile: String?) {
    serverChain = server.certificateChainFile
    linkChain = links?.certificateChainFile ?? server.certificateChainFile
    trustFile = server.trustRootsFile
    self.announcedFile = announcedFile ?? server.trustRootsFile
  }

  /// Blocks.
  /// - Parameter peers: their CAs are left out, even if an operator has also added them to the trust file.
  func read(excluding peers: [String: PeerRegion]) throws -> RegionTrust {
    var trust = try read()
    let foreign = Set(peers.values.flatMap(\.foreignFingerprints)).subtracting(trust.inUse)
    trust.authorities.removeAll { foreign.contains($0.fingerprint) }
    return trust
  }

  private func read() throws -> RegionTrust {
    let files = [serverChain, linkChain, trustFile, announcedFile].map { $0.flatMap(FileManager.default.contents) }
    if let last = last.withLockedValue({ $0 }), last.files == files { return last.trust }
    func certificates(_ file: String?) throws -> [LibraryCertificate] {
      try file.map { try LibraryCertificate.chain(in: $0) } ?? []
    }
    let (roots, link) = (try certificates(announcedFile), try certificates(linkChain))
    let inUse = try [certificates(serverChain), link].flatMap { AuthorityCertificate.anchors(of: $0, among: roots) }
    // A long file is a bundle of public CAs, not the current and the next CA of this region.
    let others = roots.count <= PeerRegion.maximumAuthorities / 2 ? roots : []
    var seen: Set<String> = []
    let authorities = try (inUse + others).map { RegionAuthority(try AuthorityCertificate($0)) }
      .filter { seen.insert($0.fingerprint).inserted }
    let trust = RegionTrust(
      authorities: authorities, inUse: Set(inUse.map(\.fingerprint)).sorted(),
      trusted: try certificates(trustFile).map(\.fingerprint), linkNames: link.first?.subject.regionNames ?? [])
    last.withLockedValue { $0 = (files, trust) }
    return trust
  }
}
