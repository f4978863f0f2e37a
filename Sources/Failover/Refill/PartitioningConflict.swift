import Catalog

/// A topic that is partitioned in either the target of a refill or a source, but not in both. Neither copy can store the
/// other's messages, so the target's cannot be drained or refilled.
struct PartitioningConflict: Sendable {
  private let own: TopicName
  private let source: String

  /// - Parameter own: the topics and partitions that the target has.
  init?(own: [TopicName], sent: [RefillPlan.Copies]) {
    let byTopic: [TopicName: [RefillPlan.Copies]] = Dictionary(grouping: sent, by: \.name.partitionedTopic)
    for name in own {
      let alike: [RefillPlan.Copies] = byTopic[name.partitionedTopic] ?? []
      let other: RefillPlan.Copies? = alike.first { ($0.name.partition == nil) != (name.partition == nil) }
      guard let region = other?.sources.keys.min() else { continue }
      self.own = name
      source = region
      return
    }
    return nil
  }

  func refusal(in target: String) -> String {
    let isPartitioned: Bool = own.partition != nil
    let (with, without): (String, String) = isPartitioned ? (target, source) : (source, target)
    let verb: String = isPartitioned ? "delete-partitioned-topic" : "delete"
    let name: String = ShellWord.quoted(own.partitionedTopic.description)
    return
      "\(own.partitionedTopic) is partitioned in \(with) but not in \(without), so the messages that were published "
      + "to it in \(target) cannot be replicated. Stop its clients there, and consume the messages that you need. Then "
      + "run `meridian topics \(verb) \(name) --force --context \(ShellWord.quoted(target))`, and repeat this command"
  }
}
