/// Follows a namespace's inbound lag between manifests, because a whole outage can lie between two of them.
struct InboundWatch: Sendable {
  /// The lag includes the age of a report, which passes several brokers.
  private static let toleranceMs: Int64 = 10_000

  private(set) var lagMs: [String: Int64] = [:]
  /// Since when this region has kept up with each other one. A region that it is behind is absent.
  private(set) var currentSinceMs: [String: Int64] = [:]
  private var observedAtMs: Int64 = 0

  mutating func observe(_ lagMs: [String: Int64], atMs: Int64) {
    let known: [String: Int64] = atMs - observedAtMs > Self.toleranceMs ? [:] : currentSinceMs
    (self.lagMs, currentSinceMs, observedAtMs) = (lagMs, [:], atMs)
    for (region, lag) in lagMs where (0...Self.toleranceMs).contains(lag) {
      currentSinceMs[region] = known[region] ?? atMs
    }
  }
}
