import AdminAPI
import Bytes
import Catalog
import JSONCoding

/// Compares the global topic policies that several regions have for one namespace. A value without I/O.
///
/// They are not part of policy sync: once a region replicates to another, the later set of a topic replaces the earlier one.
struct GlobalPolicyComparison: Sendable {
  /// By region and topic. A region lacks a topic whose global policies it has never had.
  private var sets: [String: NameMap<(policies: TopicPolicies, values: NameMap<JSONValue>)>] = [:]

  /// - Parameter entries: by the regions that have the namespace.
  init(_ entries: [String: [TopicPolicyEntry]]) throws {
    for (region, listed) in entries {
      sets[region] = [:]
      for entry in listed where !entry.global.isEmpty || entry.isGlobalRemoved == true {
        let values: NameMap<JSONValue> = try Self.values(of: entry.global)
        sets[region]?[entry.topic] = (policies: entry.global, values: values)
      }
    }
  }

  static func read(_ namespace: NamespaceName, in regions: [RegionClient]) async throws -> GlobalPolicyComparison {
    var entries: [String: [TopicPolicyEntry]] = [:]
    for region in regions {
      let listed: [TopicPolicyEntry]? = try await region.find(AdminPath.topicPolicies(namespace))
      entries[region.name] = listed
    }
    return try GlobalPolicyComparison(entries)
  }

  /// The keys that differ, if two regions have set the topic's policies or the key can lose messages.
  var conflicts: [PolicyComparison.Difference] {
    var found: [PolicyComparison.Difference] = []
    let topics: [String] = sets.values.flatMap { $0.keys }
    for topic in Set(topics.map(Name.init)).sorted().map(\.text) {
      let known: [NameMap<JSONValue>] = sets.values.compactMap { $0[topic]?.values }
      let keys: [String] = known.flatMap { $0.keys }
      for key in Set(keys).sorted() {
        let values: [String: JSONValue] = sets.mapValues { $0[topic]?.values[key] ?? JSONValue.null }
        let chosen: [JSONValue] = known.map { $0[key] ?? JSONValue.null }
        let isHarmless: Bool = NamespaceSetting(key, ofTopic: topic).policy?.facts.canLoseData == false
        guard Set(isHarmless ? chosen : Array(values.values)).count > 1 else { continue }
        found.append(PolicyComparison.Difference(topic: topic, key: key, values: values))
      }
    }
    return found
  }

  /// A region's report with its global policies as further keys of its topics.
  func added(to report: PolicySyncReport, of region: String) -> PolicySyncReport {
    var topics: NameMap<PolicySyncReport.Topic> = report.topics ?? [:]
    for (name, own) in sets[region] ?? [:] {
      var topic: PolicySyncReport.Topic = topics[name] ?? PolicySyncReport.Topic(values: [:], overrides: [])
      for (key, value) in own.values { topic.values["global \(key)"] = value }
      topics[name] = topic
    }
    var all: PolicySyncReport = report
    all.topics = topics
    return all
  }

  /// Gives the other regions the policies of `source`. The link brings them to a region that has never had any.
  func changes(copying source: String, in namespace: NamespaceName) throws -> [RegionChange] {
    var changes: [RegionChange] = []
    for region in sets.keys.sorted() {
      var entries: [TopicPolicyEntry] = []
      for (topic, own) in sets[region] ?? [:] {
        let values: NameMap<JSONValue> = sets[source]?[topic]?.values ?? [:]
        guard values != own.values else { continue }
        let policies: TopicPolicies = sets[source]?[topic]?.policies ?? TopicPolicies()
        entries.append(TopicPolicyEntry(topic: topic, local: TopicPolicies(), global: policies))
      }
      entries.sort { Name($0.topic) < Name($1.topic) }
      // In batches, to stay below the size limit of a request.
      for start in stride(from: 0, to: entries.count, by: 200) {
        let batch: [TopicPolicyEntry] = Array(entries[start...].prefix(200))
        let topics: String = "\(batch.count) topic\(batch.count == 1 ? "" : "s")"
        let summary: String = "replaced the global policies of \(topics) in \(namespace) with those of \(source)"
        changes.append(try RegionChange(region, summary, "PUT", AdminPath.topicPolicies(namespace), batch))
      }
    }
    return changes
  }

  /// Only the policies that cross a link.
  private static func values(of policies: TopicPolicies) throws -> NameMap<JSONValue> {
    var values: NameMap<JSONValue> = [:]
    for policy in DeclaredPolicy.ofTopics where policy.facts.arrival != .never {
      values[policy.key] = try policy.readTopic(policies)
    }
    for (type, quota) in policies.backlogQuotaMap ?? [:] {
      values["\(PolicySyncKey.backlogQuota(type: type))"] = try DeclaredPolicy.json(quota)
    }
    return values
  }
}
