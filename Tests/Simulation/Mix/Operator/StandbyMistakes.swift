import AdminClient
import Catalog
import EventLoops

/// An operator discards messages in one region. Unless that region serves clients, they stay promised.
struct StandbyMistakes {
  let sites: Deployment
  let judge: Judge
  let commands: Commands

  func make(_ mistake: Action.Mistake, on topic: TopicName, in region: RegionLife, for time: TimeAmount) async throws {
    guard !sites.home.isActive(region.name) else { throw Violation("\(region.name) is not a standby") }
    let isPolicy: Bool = [.shortTTL, .evictingQuota, .zeroRetention].contains(mistake)
    var end: NIODeadline = .distantFuture
    func note() {
      let reached: [Promise] = (isPolicy ? judge.messages : judge.messages(on: topic)).filter {
        $0.topic != Mix.foreignTopic && (mistake != .zeroRetention || $0.isConsumed)
      }
      judge.willDamage(reached, in: region, by: .mistake(mistake))
      // A failover can overtake the mistake.
      for message in reached where sites.home.isActive(region.name) { message.lossExcuse = .discarded }
    }
    func watch() {
      let isOver: Bool = sites.stage.now > end
      guard !isOver || mistake == .shortTTL else { return }
      // A restore can bring the wrong TTL back.
      if !isOver || sites.policies(of: Mix.namespace, in: region)?.messageTTLInSeconds == 1 { note() }
      sites.stage.after(.milliseconds(isOver ? 2000 : 250), watch)
    }
    watch()
    defer { end = sites.stage.now + .milliseconds(250) }
    let (path, name): (String, String) = (AdminClient.path(of: topic), region.name)
    switch mistake {
    case .truncate: try await commands.send("DELETE", path + "/truncate", in: name)
    case .expire: try await commands.send("POST", path + "/all_subscription/expireMessages/1", in: name)
    case .deleteTopic:
      let suffix: String = sites.mix.partitions(of: topic).count > 1 ? "/partitions" : ""
      try await commands.send("DELETE", path + suffix, query: ["force": "true"], in: name)
    case .shortTTL: try await set("messageTTL", to: 1, then: nil, in: region, for: time)
    case .evictingQuota:
      try await set(
        "backlogQuota", to: BacklogQuota(limitSize: 300, policy: .consumerBacklogEviction), then: nil, in: region,
        for: time)
    case .zeroRetention:
      let none = RetentionPolicies(retentionTimeInMinutes: 0, retentionSizeInMB: 0)
      try await set("retention", to: none, then: sites.mix.retention, in: region, for: time)
    }
  }

  private func set<Value: Encodable>(
    _ policy: String, to wrong: Value, then right: Value?, in region: RegionLife, for time: TimeAmount
  )
    async throws
  {
    // A request that fails may have taken effect, so it is corrected too.
    try? await commands.set(policy, to: wrong, in: region.name)
    try await pause(for: time)
    // A refill may have copied the policy.
    for name in sites.members {
      try await commands.repeating(for: .seconds(120)) { try await commands.set(policy, to: right, in: name) }
    }
  }
}
