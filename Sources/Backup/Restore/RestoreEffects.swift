import Catalog
import MeshHealth

/// What a restore does to its region, to the namespace's other topics, and to producers.
struct RestoreEffects {
  let target: RestoreRegion
  let outlook: RestoreOutlook
  let bytes: Int64

  var findings: [Finding] { [space, peerSpace, quorum, sharedIDs, sequenceIDs].compactMap { $0 } }

  private var space: Finding? {
    guard let room = outlook.roomBytes else {
      return Finding(.operation, .notice, "The free space of \(target.name) is unknown")
    }
    guard bytes > room else { return nil }
    return Finding(
      .operation, .warning,
      "The bookies of \(target.name) have room for \(Humanize.bytes(Double(room))) of messages with their replicas, "
        + "but the restore has up to \(Humanize.bytes(Double(bytes)))",
      remedy:
        "It pauses before a bookie would become read-only. Add disk space, or restore less with --topic or --since.")
  }

  private var peerSpace: Finding? {
    let small: [String] = (outlook.peerRoomBytes ?? [:]).filter { $0.value < bytes }.sorted { $0.key < $1.key }.map {
      "\($0.key) has room for \(Humanize.bytes(Double($0.value)))"
    }
    guard !small.isEmpty else { return nil }
    return Finding(
      .operation, .warning,
      "Replicating up to \(Humanize.bytes(Double(bytes))) of restored messages can make the bookies of other regions read-only",
      items: small, remedy: "Add disk space there, or restore less with --topic or --since.")
  }

  private var quorum: Finding? {
    guard target.existing?.replicationQuorum != nil else { return nil }
    guard outlook.earlierReleases.isEmpty else {
      return Finding(
        .operation, .warning,
        "The topics open before they are replicated, so a failover meanwhile would show only a part, because these regions run an earlier release",
        items: outlook.earlierReleases,
        remedy: "Upgrade them first, or start the clients after 'meridian lag --until-ok'.")
    }
    return Finding(.operation, .notice, "The topics stay closed in every region until the replication quorum has them")
  }

  private var sharedIDs: Finding? {
    guard outlook.sharesIDs else { return nil }
    return Finding(
      .operation, .warning,
      "The next failover will change the shared message IDs of every topic in \(target.namespace)",
      remedy: "To keep them, restore into another namespace with --into.")
  }

  private var sequenceIDs: Finding {
    Finding(
      .operation, .notice,
      "Sequence IDs are not restored, so a producer that resumes from its last sequence ID publishes its messages again"
    )
  }
}
