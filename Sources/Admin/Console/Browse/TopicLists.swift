import Access
import Broker
import Catalog
import MeshHealth

/// The lists of a region's topics. They load no topic.
struct TopicLists {
  struct Blocked: Codable, Sendable {
    let topic: TopicName
    let to: String
    let lag: RowLag
    let blockingMessageId: String?
    let canPeek: Bool
    let remedy: Remedy?
  }

  struct Remedy: Codable, Sendable {
    let command: String
    let description: String
    let losesMessages: Bool
  }

  let region: RegionTopics
  let selection: TopicSelection
  let query: ListQuery

  /// The topics that lag, and then all others by name. A cursor is an offset in the first part, or a key in the second.
  func all() async throws -> ListPage<TopicFacts.Row> {
    let byName: TopicNameScan.Cursor? = query.cursor.flatMap(TopicNameScan.Cursor.init)
    let offset: Int = byName != nil ? TopicRanking.maximumCount : Int(try query.parsedCursor { UInt32($0) } ?? 0)
    let end: Int = offset + query.limit
    var (ranking, problems) = await region.ranking(TopicRanking.Query(selection: selection, limit: end + 1))
    var names: [TopicName] = ranking.entries.dropFirst(offset).prefix(query.limit).map(\.topic)
    var next: String? = String(end)
    if ranking.entries.count <= end {
      let scan: TopicNameScan = try await scan(
        from: byName ?? TopicNameScan.Cursor(), limit: query.limit - names.count,
        except: Set(ranking.entries.map(\.topic)))
      (names, next) = (names + scan.names, scan.next?.description)
      if ranking.omitted > 0 {
        problems.append(
          "Only the worst \(TopicRanking.maximumCount) topics are sorted by lag. The rest follow by name.")
      }
    }
    let (facts, failures) = try await region.facts(TopicFacts.Query(topics: names, to: selection.to))
    return ListPage(items: facts.map(\.row), next: next, problems: (problems + failures).asProblems)
  }

  func blocked(for scope: ConsoleScope) async throws -> ListPage<Blocked> {
    var (ranking, problems) = await region.ranking(TopicRanking.Query(selection: selection, isBlockedOnly: true))
    let total: Int? = problems.isEmpty ? ranking.entries.count + ranking.omitted : nil
    if ranking.omitted > 0 {
      problems.append("Only the worst \(TopicRanking.maximumCount) blocked topics are listed. Search to find others.")
    }
    let page: ListPage<TopicName> = try query.page(of: ranking.entries.map(\.topic))
    let (facts, failures) = try await region.facts(
      TopicFacts.Query(topics: page.items, to: selection.to, findsBlockingMessages: true))
    let reports: MeshReports? = facts.isEmpty ? nil : await region.services.sources.mesh?.recentReports()
    let destination: RegionStatus? = reports?.others.map(\.status).first { $0.region == selection.to }
    let items: [Blocked] = facts.flatMap(\.replicators).map {
      Blocked(
        topic: $0.topic, to: $0.to, lag: $0.lag, blockingMessageId: $0.blockingMessageId,
        canPeek: scope.allows(MessagePeek(topic: $0.topic, to: $0.to, limit: 1).permission),
        remedy: remedy(for: $0, destination))
    }
    return ListPage(items: items, next: page.next, total: total, problems: (problems + failures).asProblems)
  }

  private func scan(from cursor: TopicNameScan.Cursor, limit: Int, except ranked: Set<TopicName>) async throws
    -> TopicNameScan
  {
    let policies: PolicyStore = region.services.policies
    var onLink: [NamespaceName: Bool] = [:]
    func isOnLink(_ name: TopicName) -> Bool {
      guard let to = selection.to else { return true }
      let own: TopicPolicies? = policies.cachedTopicPolicies(for: name)
      if own == nil, let known = onLink[name.namespace] { return known }
      let isSent: Bool = policies.replicationPlan(in: name.namespace, topic: own)?.remoteClusters.contains(to) == true
      if own == nil { onLink[name.namespace] = isSent }
      return isSent
    }
    var scan: TopicNameScan = TopicNameScan(selection, namespaces: policies.namespaces(), from: cursor, limit: limit)
    while let read = scan.nextRead {
      let keys: [String] = try await region.services.metadata.keys(
        prefix: read.prefix, after: read.after, limit: read.limit)
      scan.add(keys) { isOnLink($0) && !ranked.contains($0) && !$0.isSystemTopic && !policies.isBeingDeleted($0) }
    }
    return scan
  }

  private func remedy(for replicator: TopicFacts.Replicator, _ destination: RegionStatus?) -> Remedy? {
    let (namespace, to): (NamespaceName, String) = (replicator.topic.namespace, replicator.to)
    if destination?.state(of: namespace.description)?.exists == false {
      let listed: [String] = region.services.policies.cachedPolicies(for: namespace)?.replicationClusters ?? []
      let regions: String = Set(listed + [region.services.localCluster, to]).sorted().joined(separator: ",")
      return Remedy(
        command: ConsoleAction.command("replication enable", "\(namespace)", ["regions": regions]),
        description: "Creates the namespace in \(to).", losesMessages: false)
    }
    guard replicator.blockingMessageId != nil else { return nil }
    let source: String = region.services.localCluster
    // Every other source has a cursor of the same name, so the command must not depend on the current context.
    return Remedy(
      command: ConsoleAction.command(
        "topics skip", "\(replicator.topic)",
        ["subscription": LogBrowser.cursorName(to: to), "count": "1", "context": source]),
      description: "Replication resumes once the cause is fixed. If it cannot be fixed, run this command once, with "
        + "the context of \(source), to skip the message or its whole batch. \(to) will never receive it.",
      losesMessages: true)
  }
}
