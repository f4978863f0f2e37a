import Catalog

/// The remedies that restore a region's messages.
package enum RepairCommand {
  package static func rebuilding(_ region: String) -> String {
    "Rebuild it: `meridian mesh rebuild mesh.yaml --region \(region)`. Without a mesh file, see "
      + "docs/guides/rebuild-a-region.md."
  }

  /// The command in backticks, for the first of the topics. A name that would need quotes gets a placeholder.
  /// - Parameter partitions: the names of topics or of their partitions.
  package static func replacing(_ partitions: [String], in region: String) -> String {
    let topics: Set<String> = Set(partitions.compactMap { try? TopicName($0).partitionedTopic.description })
    let first: String? = topics.filter { ShellWord.quoted($0) == $0 }.min()
    return "`meridian replication refill \(first ?? "TOPIC") --region \(region) --replace`"
      + (first != nil && topics.count > 1 ? ", and repeat it for the other topics" : "")
  }

  static func recoveringLedgers(in region: String) -> String {
    "`meridian ledgers underreplicated --context \(region)` lists them. Start any bookie that still has its disk. "
      + "If the disks are lost, `meridian verify NAMESPACE` names the unreadable topics: for each, run "
      + "`meridian replication refill TOPIC --region \(region) --replace`, or delete it if it has no other copy."
  }
}
