import GeoReplication
import Ownership

/// Fetches the other brokers' claims on the region's bandwidth limits.
struct RegionBandwidthPeers: BandwidthPeers {
  let ownership: BundleOwnership
  let peers: AdminPeers

  var membership: (session: String, brokers: Int)? { ownership.session.map { ($0, ownership.others.count + 1) } }

  func reports() async -> [BandwidthReport?] {
    await ownership.others.concurrentMap { try? await peers.bandwidth(of: $0) }
  }
}
