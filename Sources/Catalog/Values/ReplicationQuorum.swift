/// How many regions must store a message before its producer gets the receipt.
public struct ReplicationQuorum: Codable, Hashable, Sendable {
  /// The largest number of regions.
  public static let maximumRegions: Int = 64
  /// The largest lag limit: one day.
  public static let maximumLagMs: Int64 = 86_400_000

  /// The number of regions, including the one that the message is published in.
  public var regions: Int
  /// Receipts are held only while replication is this many milliseconds behind. With 0, every receipt waits.
  public var maxLagMs: Int64

  /// A quorum of `regions`.
  public init(regions: Int, maxLagMs: Int64 = 0) {
    self.regions = regions
    self.maxLagMs = maxLagMs
  }

  /// Reads the policy; `maxLagMs` is optional.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    regions = try container.decode(Int.self, forKey: .regions)
    maxLagMs = try container.decodeIfPresent(Int64.self, forKey: .maxLagMs) ?? 0
  }
}

extension ReplicationQuorum: SelfChecking {
  package func check() throws(PolicyError) {
    guard (2...Self.maximumRegions).contains(regions) else {
      throw PolicyError(
        .preconditionFailed,
        "Invalid replication quorum of \(regions): expected 2 to \(Self.maximumRegions) regions, including the local one"
      )
    }
    guard (0...Self.maximumLagMs).contains(maxLagMs) else {
      throw PolicyError(
        .preconditionFailed, "Invalid maximum lag of \(maxLagMs) ms: expected 0 to \(Self.maximumLagMs) (one day)")
    }
  }
}

extension NamespacePolicies {
  /// Refuses a change that leaves the namespace with fewer regions than its replication quorum. A quorum that was copied
  /// from another region may lack regions already, so only a change that makes it worse is refused.
  func requireRegionsForQuorum(insteadOf before: NamespacePolicies, in local: String) throws(PolicyError) {
    guard let quorum = self.replicationQuorum else { return }
    let regions = Set(self.replicationClusters + [local])
    guard regions.count < quorum.regions else { return }
    let names = regions.sorted().joined(separator: ", ")
    if quorum.regions > before.replicationQuorum?.regions ?? 0 {
      throw PolicyError(
        .preconditionFailed,
        "A replication quorum of \(quorum.regions) needs as many regions, but the namespace has only \(names): "
          + "enable replication to more regions first")
    }
    if regions.count < Set(before.replicationClusters + [local]).count {
      throw PolicyError(
        .preconditionFailed,
        "The namespace has a replication quorum of \(quorum.regions) regions, but would be left with only \(names): "
          + "lower the quorum first, or remove it with `meridian namespaces remove-replication-quorum`")
    }
  }
}
