/// Which voters back the holder of one namespace.
struct HolderLease<Home: ElectedHome>: Sendable {
  /// The latest mandate that each voter has accepted in its current session.
  private(set) var accepted: [String: MandateVersion] = [:]
  /// What is left from sessions that have ended.
  private(set) var remainder: BootTime = .distantPast
  private let first: MandateVersion

  init(from first: MandateVersion) { self.first = first }

  func end(_ site: Site<Home>) -> BootTime {
    accepted.keys.reduce(remainder) { max($0, site.peers[$1]?.leases.end ?? .distantPast) }
  }

  /// When no broker of the region uses the lease any more, even with a slow clock.
  func safeEnd(_ site: Site<Home>) -> BootTime { end(site) + (ElectionTiming.promise - ElectionTiming.lease) }

  mutating func record(_ version: MandateVersion, from voter: String) {
    if version >= accepted[voter] ?? first { accepted[voter] = version }
  }

  mutating func endSession(with voter: String, lasting end: BootTime) {
    if accepted.removeValue(forKey: voter) != nil { remainder = max(remainder, end) }
  }
}
