import Failover
import MeshHealth

/// Finds the compacted topics whose keys the target of a failover has not kept.
enum TableCheck {
  static func check(_ plan: FailoverInspection) -> [PlanCheck] {
    let target: String = plan.target.name
    let compacted: [FailoverFacts.Topic] = plan.facts.filter { $0.key != target }.values.flatMap(\.topics)
      .filter { $0.keys == .compacted || $0.keys == .compactedLate }
    guard !compacted.isEmpty else { return [] }
    let subject: String = "that \(target) keeps compacted topics"
    guard plan.survey.states[target]?.epochsLeft != nil else {
      return [.unchecked(subject, because: "its release does not report them")]
    }
    var kept: [String: FailoverFacts.Keys] = [:]
    for topic in plan.facts[target]?.topics ?? [] { kept[topic.name] = topic.keys }
    let lacking: [String] = compacted.filter {
      kept[$0.name] == .trimmed || kept[$0.name] == .compactedLate && $0.keys == .compacted
    }.map(\.name)
    let warning: Finding = plan.finding(
      .missingKeys, .warning, "\(target) has trimmed these topics without compacting them, and may lack keys",
      items: Set(lacking).sorted(),
      remedy: "Compare with `meridian verify \(plan.namespace)`. To restore a topic: meridian replication refill TOPIC "
        + "--region \(target) --replace")
    guard lacking.isEmpty else { return [.checked(subject, [warning])] }
    guard compacted.contains(where: { kept[$0.name] == .compactedLate }) else { return [.checked(subject)] }
    let reason: String = "each region trimmed messages before its first compaction; `meridian verify` compares the keys"
    return [.unchecked(subject, because: reason)]
  }
}
