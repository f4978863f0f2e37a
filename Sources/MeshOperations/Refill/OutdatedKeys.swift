import Catalog
import Failover
import Verification

/// The compacted topics whose keys a refill has left with other values, because it stored their origins in another order.
struct OutdatedKeys {
  private static let mostListed: Int = 20

  private let target: String
  /// The sources of each compacted topic that several regions have written.
  private var shared: [TopicName: Set<String>] = [:]
  /// For each topic that differs, a source with other values.
  private var found: [TopicName: String] = [:]

  /// - Parameter differences: those of the target.
  init(in plan: RefillPlan, among differences: [VerifyReport.Difference]) {
    target = plan.order.region
    for topic in plan.topics where topic.isSharedTable(target: plan.order.region) {
      shared[topic.name] = Set(topic.sources.keys)
    }
    for one in differences where explains(one) { found[one.topic] = one.first.heldBy }
  }

  /// Whether the order alone can cause the difference.
  func explains(_ one: VerifyReport.Difference) -> Bool {
    shared[one.topic] != nil
      && (one.kind == .differentValue || one.kind == .missingKey && one.first.differingMessageId != nil)
  }

  /// Adds the topics in which every source disagrees with a value of the target that seems newer. The clocks can differ, and
  /// an earlier release does not show its tombstones.
  mutating func addOverruled(among differences: [VerifyReport.Difference]) {
    var blamed: [TopicName: Set<String>] = [:]
    var incomplete: [TopicName: Set<String>] = [:]
    for one in differences {
      if one.kind != .differentValue, one.kind != .missingKey {
        incomplete[one.topic, default: []].insert(one.region)
      } else if one.first.heldBy == target {
        blamed[one.topic, default: []].insert(one.region)
      }
    }
    // A source that lacks messages may have outdated values itself.
    for (topic, regions) in incomplete { blamed[topic]?.subtract(regions) }
    for (topic, regions) in blamed where found[topic] == nil && shared[topic]?.isSubset(of: regions) == true {
      found[topic] = regions.min()
    }
  }

  /// A topic that also lacks messages keeps that finding.
  func add(to result: inout RefillComparison) {
    var different: [String: [TopicName]] = result.different ?? [:]
    let topics: [TopicName] = Array(Set(found.keys).subtracting(different.values.joined()).sorted().prefix(1000))
    guard !topics.isEmpty else { return }
    for topic in topics {
      if let source = found[topic] { different[source, default: []].append(topic) }
    }
    (result.different, result.otherValues) = (different, topics)
  }

  /// What to tell the operator; empty if no topic differs.
  func lines(refilling namespace: NamespaceName) -> [String] {
    guard !found.isEmpty else { return [] }
    var lines: [String] = ["the refill has ended, but \(target) has other values for keys of these compacted topics:"]
    for (topic, source) in found.sorted(by: { $0.key < $1.key }).prefix(Self.mostListed) {
      lines.append("  \(topic): compare with \(source)")
    }
    if found.count > Self.mostListed { lines.append("  and \(found.count - Self.mostListed) more topics") }
    return lines + [
      "A refill does not keep the order between active regions, so replacing a copy does not help. In a source, publish the right value or a tombstone for each key that differs. With event-time compaction, compact the topics in every region instead.",
      "Then repeat the rebuild, or run `meridian replication refill \(namespace) --region \(target)`.",
      "To keep these values: `meridian accept-loss \(target) --copy \(namespace)`. A region that is closed to clients then needs `meridian replication open`.",
    ]
  }
}
