import EventLoops

/// When and where something was set that holds in several regions. Of two such settings the later one counts, everywhere.
public struct PolicyStamp: Codable, Hashable, Comparable, Sendable {
  /// Milliseconds since 1970, by the clock of the region; later than what it replaced.
  public var timeMs: Int64
  /// The region.
  public var region: String

  /// A stamp of its parts.
  public init(timeMs: Int64, region: String) {
    self.timeMs = timeMs
    self.region = region
  }

  /// Whether another region may send it. The limit rises with the clock, so that the stamp after the highest one is soon
  /// valid too, and no region can end the convergence of a policy. A copy from Pulsar may lie 1 ms before its original.
  func isValid(nowMs: Int64) -> Bool {
    (-1...PolicySyncClock.latestMs + max(0, nowMs)).contains(timeMs) && region.utf8.count <= 255
  }

  /// By time; of one moment, by region.
  public static func < (a: PolicyStamp, b: PolicyStamp) -> Bool { (a.timeMs, a.region) < (b.timeMs, b.region) }
}

/// What is set on a topic for all regions, as regions tell each other.
public struct GlobalTopicPolicies: Codable, Hashable, Sendable {
  /// The version of the link's protocol from which on a region takes them.
  public static let linkVersion: UInt32 = 2
  /// The property of a PRODUCER command that carries them: such a command opens no producer.
  public static let property = "meridian.policies"

  /// The topic's full name; of a partitioned topic the whole one's.
  public var topic: String
  /// What is set; empty if it was taken back.
  public var policies: TopicPolicies
  /// When and where.
  public var stamp: PolicyStamp

  /// Policies of their parts.
  public init(topic: String, policies: TopicPolicies, stamp: PolicyStamp) {
    self.topic = topic
    self.policies = policies
    self.stamp = stamp
  }
}

extension TopicPolicyRecord {
  /// What holds in `region`. Where clusters that are named for all regions leave it out, the topic is not replicated.
  func effective(in region: String) -> TopicPolicies {
    var policies = effective
    if local.replicationClusters == nil, global.replicationClusters?.contains(region) == false {
      policies.replicationClusters = [region]
    }
    return policies
  }

  /// When the global policies were set. Earlier versions did not say: theirs give way to all others.
  package func stamp(in region: String) -> PolicyStamp? {
    globalStamp ?? (global.isEmpty ? nil : PolicyStamp(timeMs: 0, region: region))
  }

  /// Changes what holds in all regions, from `region`.
  mutating func setGlobal(_ policies: TopicPolicies, in region: String) {
    guard policies != global else { return }
    let timeMs = max(WallClock.nowMs(), min(globalStamp?.timeMs ?? 0, .max - 1) + 1)
    global = policies
    globalStamp = PolicyStamp(timeMs: timeMs, region: region)
  }
}

extension PolicyStore {
  /// What `region` has to know: the global policies of topics that policies let it have.
  public func globalPolicies(for region: String) -> [GlobalTopicPolicies] { globalPolicies(for: region, in: nil) }

  /// The global policies for `region` in one namespace, or in all for nil.
  package func globalPolicies(for region: String, in namespace: NamespaceName?) -> [GlobalTopicPolicies] {
    allTopicPolicies().compactMap { topic, record in
      guard namespace == nil || topic.namespace == namespace, let stamp = record.stamp(in: localCluster),
        [nil, record.effective(in: localCluster)].contains(where: {
          replicationPlan(in: topic.namespace, topic: $0)?.remoteClusters.contains(region) == true
        })
      else { return nil }
      return GlobalTopicPolicies(topic: topic.description, policies: record.global(for: region), stamp: stamp)
    }.sorted { $0.topic.utf8.lexicographicallyPrecedes($1.topic.utf8) }
  }

  /// Takes what another region has set, unless something later is known. Throws `notFound` for the namespace, `badRequest`
  /// for the stamp, and `preconditionFailed` for values that make no sense.
  /// - Parameter sender: the region whose link brought them.
  @discardableResult
  package func take(_ told: GlobalTopicPolicies, on topic: TopicName, from sender: String? = nil) async throws
    -> GlobalPolicyChanges
  {
    let topic = topic.partitionedTopic
    guard cachedPolicies(for: topic.namespace) != nil else { throw Self.missing(topic.namespace) }
    guard told.stamp.isValid(nowMs: WallClock.nowMs()) else {
      throw PolicyError(.badRequest, "The global policies of \(topic) have an invalid timestamp: \(told.stamp.timeMs)")
    }
    try told.policies.splitByArrival.allowed.check()
    func isNews(_ record: TopicPolicyRecord?) -> Bool {
      record?.stamp(in: localCluster).map { $0 < told.stamp } ?? true
    }
    var changes: GlobalPolicyChanges = GlobalPolicyChanges()
    guard isNews(cachedTopicPolicyRecord(for: topic)) else { return changes }
    let denied: Set<String> = replicationPlan(in: topic.namespace)?.residencyDenied ?? []
    // A third region passes on what it has received.
    let isDenied: Bool = denied.contains(sender ?? told.stamp.region) || denied.contains(told.stamp.region)
    try await update(.topicPolicies(topic), TopicPolicyRecord.self) { present in
      changes = GlobalPolicyChanges()
      guard isNews(present) else { return present }
      var record = present ?? TopicPolicyRecord()
      changes = record.take(told, from: sender, isDenied: isDenied)
      return record
    }
    return changes
  }
}
