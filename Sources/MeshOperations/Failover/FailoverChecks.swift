import Access
import Bytes
import Catalog
import Failover
import Inputs
import MeshHealth
import Statistics

/// Compares the regions that clients leave with the region that they move to. A value without I/O.
struct FailoverChecks {
  private(set) var findings: [FailoverFinding] = []
  private let namespace: NamespaceName
  private let target: String

  init(_ namespace: NamespaceName, to target: String) { (self.namespace, self.target) = (namespace, target) }

  /// Adds a finding, unless it is about `items` and there are none.
  mutating func add(
    _ severity: FailoverFinding.Severity, _ code: FailoverFinding.Code, _ message: String, items: [String]? = nil,
    remedy: String
  ) {
    guard items?.isEmpty != true else { return }
    let sorted: [String] = Set((items ?? []).map(Name.init)).sorted().map(\.text)
    findings.append(FailoverFinding(severity: severity, code: code, message: message, items: sorted, remedy: remedy))
  }

  mutating func checkSubscriptions(_ facts: FailoverFacts, in source: String, isForced: Bool = false) {
    func list(_ condition: (FailoverFacts.Subscription) -> Bool) -> [String] {
      facts.topics.filter(\.isReplicated).flatMap { topic -> [String] in
        topic.subscriptions.filter(condition).map { one -> String in
          "\(one.name) on \(topic.name)" + (one.copy?.problem.map { " (\($0))" } ?? "")
        }
      }
    }
    add(
      isForced ? .warning : .problem, .incomplete, "\(source) failed to inspect all topics", items: facts.problems,
      remedy: "Check the region: meridian doctor --context \(source)")
    add(
      .problem, .unreplicatedTopic, "\(source) does not replicate these topics to \(target)",
      items: facts.topics.filter { !$0.isReplicated }.map(\.name),
      remedy: "Their clients would move without their messages. Check their replication clusters and residency.")
    add(
      .problem, .unreplicatedSubscription,
      "these subscriptions of \(source) are not replicated, so their consumers would skip or repeat messages",
      items: list { !$0.isReplicated },
      remedy: "Replicate them: meridian replication enable \(namespace) --regions \(source),\(target) --subscriptions")
    add(
      .problem, .wouldSkip, "consumers of these subscriptions of \(source) would skip messages in \(target)",
      items: list { $0.copy?.wouldSkip == true },
      remedy: "Let the consumers in \(source) process those messages first. See `meridian lag --subs`.")
    add(
      .warning, .staleSubscription, "\(target) has not confirmed the position of these subscriptions of \(source)",
      items: list { one in
        guard one.isReplicated, let copy = one.copy else { return one.isReplicated }
        return !copy.wouldSkip && (copy.problem != nil || copy.staleSeconds == nil)
      }, remedy: "A planned failover waits for them; a forced one does not. See `meridian lag --subs`.")
  }

  /// Only warnings, because nothing can be corrected in a region that is gone.
  mutating func checkSubscriptions(lastReported status: RegionStatus?, in source: String) {
    let remedy =
      "Before their consumers connect, set their positions in \(target): see docs/guides/failover.md#unreplicated-subscriptions"
    guard let all = status?.subscriptions else {
      return add(.warning, .incomplete, "\(source) may have had subscriptions that were not replicated", remedy: remedy)
    }
    guard let lag = all.first(where: { $0.namespace == namespace.description && $0.to == target }) else { return }
    let counts: [(FailoverFinding.Code, Int, String)] = [
      (.unreplicatedSubscription, lag.unreplicated, "were not replicated"),
      (.wouldSkip, lag.unreliable.skipping, "would skip messages in \(target)"),
      (.staleSubscription, lag.unreliable.unconfirmed, "\(target) had not confirmed"),
    ]
    for (code, count, what) in counts where count > 0 {
      add(.warning, code, "the last report of \(source) had subscriptions that \(what) (\(count))", remedy: remedy)
    }
  }

  /// - Parameters:
  ///   - grants: of the source, whose grants to `regions` are for links and not for clients.
  ///   - allows: whether the target would allow a request.
  mutating func checkGrants(
    _ grants: AuthPolicies, _ facts: FailoverFacts, in source: String, regions: Set<String>,
    allows: (String, Permission) -> Bool
  ) {
    func refusal(_ role: String, _ word: String, topic: String? = nil) -> String? {
      guard let action = ["produce": Permission.Action.produce, "consume": .consume][word] else { return nil }
      let permission = topic.flatMap { try? TopicName($0) }.map { Permission(action, $0) } ?? .init(action, namespace)
      return allows(role, permission) ? nil : "\(role) may not \(permission)"
    }
    func refusals(_ granted: NameMap<[String]>, topic: String? = nil) -> [String] {
      granted.filter { !regions.contains($0.key) }.flatMap { role, actions -> [String] in
        actions.compactMap { refusal(role, $0, topic: topic) }
      }
    }
    let remedy =
      "Grant access: meridian namespaces grant-permission \(namespace) --role ROLE --actions ACTIONS --context \(target)"
    add(
      .problem, .missingGrant, "\(target) would refuse clients that are connected to \(source)",
      items: facts.clients.compactMap { refusal($0.role, $0.action, topic: $0.topic) }, remedy: remedy)
    var missing: [String] = refusals(grants.namespaceAuth)
    for (topic, granted) in grants.topicAuth { missing += refusals(granted, topic: topic) }
    for (subscription, roles) in grants.subscriptionAuthRoles {
      var permission = Permission(.consume, namespace)
      permission.subscription = subscription
      missing += roles.filter { refusal($0, "consume") == nil && !allows($0, permission) }
        .map { "\($0) may not use the subscription \(subscription)" }
    }
    add(.warning, .missingGrant, "\(target) lacks grants that \(source) has", items: missing, remedy: remedy)
  }

  /// - Parameter available: the regions that the target can replicate to, and itself.
  mutating func checkTarget(_ facts: FailoverFacts, _ policies: NamespacePolicies, available: Int) {
    add(
      .warning, .incomplete, "\(target) failed to inspect all topics", items: facts.problems,
      remedy: "Check the region: meridian doctor --context \(target)")
    add(
      .warning, .noRetention, "\(target) has no retention for these topics, so it keeps only what subscriptions need",
      items: facts.topics.filter { !$0.hasRetention }.map(\.name),
      remedy: "For readers and rewinds: meridian namespaces set-retention \(namespace) --time 1d --size 10G "
        + "--context \(target)")
    guard let quorum = policies.replicationQuorum, quorum.regions > available else { return }
    add(
      .warning, .quorum,
      "producers in \(target) will get no receipts: the replication quorum needs \(quorum.regions) regions, "
        + "and has \(available)",
      remedy: "To continue without it: meridian namespaces remove-replication-quorum \(namespace) --context \(target)")
  }
}

extension AccessConfiguration {
  /// The authorization settings in a broker's runtime configuration.
  init(runtime settings: [String: String]) {
    self.init()
    authorizes = settings["authorizationEnabled"] == "true"
    onlyLogs = settings["accessLogOnly"] == "true"
    allowsWildcards = settings["authorizationAllowWildcardsMatching"] == "true"
    superUsers = ListText.read(settings["superUserRoles"] ?? "")
  }
}
