import Admin
import Catalog
import Inputs
import MetadataStore
import Ownership
import Telemetry

/// The region's name in its metadata. A broker with another name would serve topics without replicating them.
package enum RegionName {
  private static let key: String = ProtectionGate.nameKey

  /// What the metadata of an earlier release, which has no recorded name, says about the name.
  struct Evidence {
    enum Verdict: Equatable {
      case adopt
      /// The region may have been renamed: start, but leave the name unrecorded.
      case tolerate
      case refuse(likely: [String])
    }

    /// The cluster records, without those of joined regions.
    var clusters: Set<String>
    /// The replication clusters of each namespace.
    var namespaces: [Set<String>]

    func verdict(on name: String) -> Verdict {
      guard !clusters.isEmpty else { return .adopt }
      // A new namespace lists only the local region, and a region that shares a namespace with that one is remote.
      let local = Set(namespaces.filter { $0.count == 1 }.joined()).intersection(clusters)
      let remote = Set(namespaces.filter { !$0.isDisjoint(with: local) }.joined()).subtracting(local)
      let listed = Set(namespaces.joined()).intersection(clusters).subtracting(remote)
      let likely = listed.isEmpty ? clusters : listed
      if likely.contains(name) { return .adopt }
      // The record of a broker that was started without a name is the usual stray one.
      let isPossible = clusters.contains(name) && name != StandaloneConfiguration().clusterName
      return isPossible && namespaces.allSatisfy { $0.count < 2 } ? .tolerate : .refuse(likely: likely.sorted())
    }
  }

  /// Throws if the metadata belongs to a region of another name. Writes nothing.
  /// - Returns: nil if the name is recorded already.
  @discardableResult
  static func check(_ name: String, in metadata: any MetadataStore) async throws -> Evidence.Verdict? {
    if let recorded = try await recorded(in: metadata) {
      guard recorded == name else { throw mismatch(name, [recorded]) }
      return nil
    }
    let verdict = try await evidence(in: metadata).verdict(on: name)
    if case .refuse(let likely) = verdict { throw mismatch(name, likely) }
    return verdict
  }

  /// Checks the name, and records it if there is none.
  static func record(_ name: String, in metadata: any MetadataStore, logger: Logger) async throws {
    guard let verdict = try await check(name, in: metadata) else { return }
    guard verdict == .adopt else {
      return logger.warning(
        "no namespace lists this region, so its name was not recorded in the metadata store; if the name is "
          + "correct, confirm it with `meridian metadata set-region-name`", metadata: ["region": "\(name)"])
    }
    do {
      try await metadata.put(key, Array(name.utf8), expected: .absent)
    } catch MetadataError.versionMismatch {
      try await check(name, in: metadata)
    }
  }

  /// Records a name on an operator's request.
  package static func set(_ name: String, in metadata: any MetadataStore) async throws {
    guard NamespaceName.isValidPart(name) else {
      throw RegionError("invalid region name \(name.shown); use letters, digits and -=:._")
    }
    guard try await metadata.get(LedgerNumbers.incarnation) != nil else {
      throw RegionError("the store has no region; check its address and root path")
    }
    if let recorded = try await recorded(in: metadata), recorded != name,
      let session = try await metadata.keys(prefix: RegionKeys.sessions).first
    {
      throw RegionError(
        "broker \(session.dropFirst(RegionKeys.sessions.count)) is running as region \(recorded.shown); stop the "
          + "region's brokers first")
    }
    try await metadata.put(key, Array(name.utf8))
    try await ProtectionGate.update(of: name, in: metadata)
  }

  private static func recorded(in metadata: any MetadataStore) async throws -> String? {
    try await metadata.get(key).map(ProtectionGate.regionName)
  }

  private static func evidence(in metadata: any MetadataStore) async throws -> Evidence {
    func names(_ prefix: String) async throws -> Set<String> {
      Set(try await metadata.keys(prefix: prefix).map { String($0.dropFirst(prefix.count)) })
    }
    let namespaces = try await metadata.list(prefix: PolicyKey.namespaces).compactMap {
      // An unreadable record is no evidence of a name, and is reported when the policies are loaded.
      try? PolicyJSON.decodeStored(NamespacePolicies.self, from: $0.value, at: $0.key)
    }
    return Evidence(
      clusters: try await names(PolicyKey.clusters).subtracting(names("/admin/peers/")),
      namespaces: namespaces.map { Set($0.replicationClusters) })
  }

  private static func mismatch(_ name: String, _ likely: [String]) -> RegionError {
    RegionError(
      "the metadata belongs to region \(likely.map(\.shown).joined(separator: " or ")), but this process is named "
        + "\(name.shown); start it with --cluster \(likely.first ?? "NAME") (clusterName), or use another data directory "
        + "or metadata store. To change the region's name, run `meridian metadata set-region-name`")
  }
}
