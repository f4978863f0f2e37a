/// Keeps a namespace's share of the budget free while its streams are reading.
///
/// A stream is not in the ``TurnQueue`` during a read. Receipts arrive in bursts, so a namespace with many topics would
/// otherwise take everything that is released in that time.
struct GroupClaims: Sendable {
  private struct Group: Sendable {
    var held: Int = 0
    var share: Int = 0
    var claimant: Int = 0

    var unused: Int { max(0, share - held) }
  }

  private var groups: [Group] = []
  private var unused: Int = 0

  mutating func add(_ group: Int) {
    while groups.count <= group { groups.append(Group()) }
  }

  /// The bytes that the group has to leave to others.
  func withheld(from group: Int) -> Int { unused - groups[group].unused }

  mutating func count(held bytes: Int, in group: Int) { update(group) { $0.held += bytes } }

  mutating func claim(_ share: Int, for group: Int, by stream: Int) {
    update(group) { ($0.share, $0.claimant) = (share, stream) }
  }

  mutating func release(_ group: Int, by stream: Int) {
    if groups[group].claimant == stream { update(group) { $0.share = 0 } }
  }

  private mutating func update(_ group: Int, _ change: (inout Group) -> Void) {
    unused -= groups[group].unused
    change(&groups[group])
    unused += groups[group].unused
  }
}
