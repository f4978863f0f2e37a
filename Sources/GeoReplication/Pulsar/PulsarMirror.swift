import Catalog
import EventLoops
import Telemetry
import Topics

/// Keeps the partitioned topics and global topic policies of a Pulsar cluster equal to this region's. It stores no progress:
/// every job compares both sides, so it can be repeated by any broker after any failure. Thread-safe.
///
/// The region's leader covers all topics. Other brokers cover their own streams and feeds.
final class PulsarMirror: Sendable {
  /// The interval at which everything is compared, to find what was deleted in Pulsar.
  private static let sweepInterval: TimeAmount = .seconds(600)
  /// How long a new partition waits for an admin API that has never worked, which may be closed to this region.
  private static let creationTimeout: TimeAmount = .seconds(60)
  private static let maximumWarnings: Int = 5

  private struct State {
    var schedule: MirrorSchedule = MirrorSchedule()
    var channel: LinkChannel?
    var isLeader: Bool = false
    var hasAdminWorked: Bool = false
    var nextSweep: NIODeadline = .distantPast
    /// The streams of all partitions of a topic share one attempt.
    var attempts: [TopicName: Task<PartitionMirror.Problem?, Never>] = [:]
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  private let feeds: PolicyFeeds

  init(feeds: PolicyFeeds) { self.feeds = feeds }

  /// For the lag report; nil if there are none.
  var warnings: [String]? {
    let all: [String] = state.withLockedValue { $0.schedule.problems }
    var shown: [String] = Array(all.prefix(Self.maximumWarnings))
    if all.count > shown.count {
      shown[shown.count - 1] += " (and \(all.count - shown.count) more in the broker's log)"
    }
    return shown.isEmpty ? nil : shown
  }

  /// Called every second.
  func tick(_ link: Link, isLeader: Bool) {
    guard link.leadsToPulsar else { return state.withLockedValue { $0.schedule.reconnected() } }
    let (now, channel): (NIODeadline, LinkChannel?) = (.now(), link.channel)
    let sweeps: Bool = state.withLockedValue { state in
      state.schedule.requestRetries(now: now)
      guard state.channel !== channel || state.isLeader != isLeader || state.nextSweep <= now else { return false }
      (state.channel, state.isLeader, state.nextSweep) = (channel, isLeader, now + Self.sweepInterval)
      return true
    }
    request(sweeps ? jobs(in: link.policies.namespaces(), link) : [], link)
  }

  func changed(_ change: PolicyChange, _ link: Link) {
    guard link.leadsToPulsar else { return }
    let isLeader: Bool = state.withLockedValue { $0.isLeader }
    switch change {
    case .cluster: break
    case .tenant(let tenant): request(jobs(in: link.policies.namespaces(of: tenant), link), link)
    case .namespace(let namespace): request(jobs(in: [namespace], link), link)
    case .partitionedTopic(let topic): if isLeader { request([.partitions(topic)], link) }
    case .topicPolicies(let topic): if isLeader { request([.partitions(topic), .policies(topic.namespace)], link) }
    }
  }

  func request(_ jobs: [MirrorSchedule.Job], _ link: Link) {
    guard link.leadsToPulsar else { return }
    let started: [MirrorSchedule.Job] = state.withLockedValue { state in
      for job in jobs { state.schedule.request(job) }
      return state.schedule.start()
    }
    for job in started {
      Task(on: link.eventLoop) { [self] in
        await run(job, link)
        state.withLockedValue { $0.schedule.finished(job) }
        request([], link)
      }
    }
  }

  /// Throws while a stream must not be opened. A stream would create its partition as a separate topic, and Pulsar then refuses
  /// to create the partitioned topic.
  func prepareStream(of topic: TopicName, _ link: Link) async throws {
    let cluster: PulsarCluster = PulsarCluster(link: link)
    if try await cluster.reportsMissingTopics() {
      guard try await cluster.partitions(of: topic) == nil else { return }
      guard topic.partition != nil else {
        throw LinkError("the topic does not exist there (createTopicToRemoteClusterForReplication=false): create it")
      }
    }
    let whole: TopicName = topic.partitionedTopic
    guard let problem = await mirrorPartitions(of: whole, link), problem.kind != .lasting else { return }
    let since: NIODeadline =
      state.withLockedValue { $0.hasAdminWorked ? nil : $0.schedule.failingSince(.partitions(whole)) } ?? .now()
    if problem.kind == .withheld || .now() < since + Self.creationTimeout { throw LinkError(problem.reason) }
  }

  private func jobs(in namespaces: [NamespaceName], _ link: Link) -> [MirrorSchedule.Job] {
    guard state.withLockedValue({ $0.isLeader }) else {
      return namespaces.filter { feeds.feed(from: link.remote, in: $0) != nil }.map { .policies($0) }
    }
    let topics: [TopicName] = link.policies.partitionedTopics(in: Set(namespaces)).filter(link.isReplicated)
    return namespaces.map { .policies($0) } + topics.map { .partitions($0) }
  }

  private func run(_ job: MirrorSchedule.Job, _ link: Link) async {
    switch job {
    case .partitions(let topic):
      // An attempt that is in progress may have read the count before it changed.
      _ = await state.withLockedValue { $0.attempts[topic] }?.value
      _ = await mirrorPartitions(of: topic, link)
    case .policies(let namespace):
      let mirror: PolicyMirror = PolicyMirror(
        cluster: PulsarCluster(link: link), namespace: namespace, feed: feeds.feed(from: link.remote, in: namespace))
      note(await mirror.run(), of: job, link)
    }
  }

  private func mirrorPartitions(of topic: TopicName, _ link: Link) async -> PartitionMirror.Problem? {
    let attempt: Task<PartitionMirror.Problem?, Never> = state.withLockedValue { current in
      if let attempt = current.attempts[topic] { return attempt }
      let attempt: Task<PartitionMirror.Problem?, Never> = Task(on: link.eventLoop) { [self] in
        let mirror: PartitionMirror = PartitionMirror(cluster: PulsarCluster(link: link), topic: topic) {
          self.state.withLockedValue { $0.hasAdminWorked = true }
        }
        let problem: PartitionMirror.Problem? = await mirror.run()
        note(problem?.reason, of: .partitions(topic), isTemporary: problem?.kind == .temporary, link)
        state.withLockedValue { $0.attempts[topic] = nil }
        return problem
      }
      current.attempts[topic] = attempt
      return attempt
    }
    return await attempt.value
  }

  private func note(_ reason: String?, of job: MirrorSchedule.Job, isTemporary: Bool = false, _ link: Link) {
    guard state.withLockedValue({ $0.schedule.note(reason, of: job, isTemporary: isTemporary, now: .now()) }),
      let reason, link.status.isUp
    else { return }
    link.logger.warning("metadata differs from the Pulsar cluster's; retrying", metadata: ["reason": "\(reason)"])
  }
}
