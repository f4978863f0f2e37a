import Catalog
import EventLoops
import Statistics
import Topics

/// Adds the replication backlogs of parked topics to the statistics of unloaded topics.
enum ParkedStatistics {
  static func add(from index: IdleTopics, to all: inout [TopicName: TopicStats]) {
    let nowMs: Int64 = Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000)
    var summed: [NamespaceName: TopicName] = [:]
    for (name, stats) in all where stats.summedTopics != nil { summed[name.namespace] = name }
    let detailed: Set<NamespaceName> = Set(all.keys.map(\.namespace)).subtracting(summed.keys)
    for region in index.parkedTopics.regions {
      let sums: [ParkedTopics.Sum] =
        index.parkedSums(to: region).filter { summed[$0.worst.namespace] != nil }
        + index.parkedTopics.only(detailed).oldest(to: region, limit: all.count) { _ in true }
      for sum in sums {
        let name: TopicName = summed[sum.worst.namespace] ?? sum.worst
        var stats: ReplicatorStats = all[name]?.replication[region] ?? ReplicatorStats()
        stats.replicationBacklog += sum.entries
        if sum.messages > 0 {
          stats.replicationDelayInSeconds = max(stats.replicationDelayInSeconds, (nowMs - sum.bornAtMs + 999) / 1000)
        }
        all[name]?.replication[region] = stats
      }
    }
  }
}
