/// Decides whether enough regions have a new replicated subscription. It counts as ``RegionCopies`` does for a receipt.
struct SubscriptionQuorum: Sendable {
  enum Copy: Sendable {
    case saved, missing
    /// The region refuses the subscription, or takes no reports.
    case impossible
  }

  /// Including the local region.
  let regions: Int
  /// Nil unless the namespace needs a lease.
  let fence: QuorumFence?

  /// The remote regions to wait for; empty if the quorum is reached.
  func awaited(among copies: [String: Copy]) -> [String] {
    let usable: [String] = copies.keys.filter { copies[$0] != .impossible && role(of: $0) != .excluded }
    let standbys: [String] = usable.filter { role(of: $0) != .outsider }
    let needed: Int = min(regions - 1, usable.count)
    // A takeover collects from voters only, so other regions fill only the places that no standby can.
    let spare: Int = max(0, needed - standbys.count)
    let saved: [String] = usable.filter { copies[$0] == .saved }
    let inStandbys: Int = saved.count(where: { standbys.contains($0) })
    guard inStandbys + min(saved.count - inStandbys, spare) < needed else { return [] }
    return (spare > 0 ? usable : standbys).filter { copies[$0] == .missing }.sorted()
  }

  private func role(of region: String) -> QuorumFence.Role { fence?.role(of: region, promised: nil) ?? .counted }
}
