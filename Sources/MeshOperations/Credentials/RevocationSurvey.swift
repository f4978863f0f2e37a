import AdminClient
import Catalog
import EventLoops

/// The regions that the operator can reach, with their token keys and revocations.
struct RevocationSurvey: Sendable {
  struct Region: Sendable {
    let endpoint: RegionEndpoint
    let listing: RegionRevocations
    /// Whether the operator asked for this region, which did not merely turn out to accept the same tokens.
    let isChosen: Bool

    var name: String { listing.region }
  }

  static let path: String = AdminPath.meridian(["revocations"])

  private(set) var regions: [Region] = []
  /// The regions that did not answer, under the names of their contexts.
  private(set) var failures: [(found: RevocationEnforcement, isChosen: Bool)] = []

  /// - Parameter choosesAll: false if `set` has all stored contexts, of which only the first is chosen.
  init(_ set: RegionSet, choosesAll: Bool) async throws {
    await ask(set.selected.enumerated().map { ($1, choosesAll || $0 == 0 || $1.name == nil) }, set.group)
    guard regions.contains(where: \.isChosen) else {
      throw MeshError(lines: failures.filter(\.isChosen).map { "region \($0.found.region): \($0.found.detail)" })
    }
    var seen: Set<String> = Set(regions.map(\.name) + set.selected.compactMap(\.name))
    while case let peers = regions.flatMap(\.listing.peers).filter({ seen.insert($0).inserted }), !peers.isEmpty {
      // A peer without a usable context is still asked over its link.
      await ask(peers.compactMap { try? set.peer(named: $0, at: nil) }.map { ($0, false) }, set.group)
    }
  }

  /// The regions that must store it. Any peer may have issued a single token, but a role belongs to the holders of a key.
  func targets(of revocation: Revocation) -> [Region] {
    let isOneToken: Bool = if case .token = revocation { true } else { false }
    let chosen: [RegionRevocations] = regions.filter(\.isChosen).map(\.listing)
    return regions.filter { region in
      region.isChosen || chosen.contains(where: region.listing.sharesSigner)
        || isOneToken && !region.listing.signers.isEmpty && chosen.contains { $0.peers.contains(region.name) }
    }
  }

  private mutating func ask(_ asked: [(endpoint: RegionEndpoint, isChosen: Bool)], _ group: any EventLoopGroup) async {
    let answers: [Result<RegionRevocations, any Error>] = await asked.concurrentMap { endpoint, isChosen in
      do {
        // A dead peer must not delay the revocation for long.
        let limit: Duration = .seconds(isChosen ? 30 : 5)
        let client: AdminClient = try AdminClient(
          url: endpoint.adminURL, as: endpoint.identity, timeout: limit, group: group)
        defer { client.close() }
        return .success(try await withTimeout(TimeAmount(limit), on: group.next()) { try await client.get(Self.path) })
      } catch {
        return .failure(error)
      }
    }
    for ((endpoint, isChosen), answer) in zip(asked, answers) {
      switch answer {
      case .success(let listing):
        guard !regions.contains(where: { $0.name == listing.region && $0.listing.signers == listing.signers }) else {
          continue
        }
        regions.append(Region(endpoint: endpoint, listing: listing, isChosen: isChosen))
      case .failure(let error as AdminClientError) where error.status == 404:
        failures.append(
          (RevocationEnforcement(endpoint.label, .notEnforced, "it runs an earlier release or Apache Pulsar"), isChosen)
        )
      case .failure(let error): failures.append((RevocationEnforcement(endpoint.label, .unknown, "\(error)"), isChosen))
      }
    }
  }
}
