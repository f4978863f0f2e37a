import Access
import Catalog
import EventLoops
import Topics

/// Keeps the local region's grant of one topic in step with its policies and replicators.
struct GrantIssuer {
  private(set) var grant: RelayGrant
  /// The last epoch that is durable. No later one may leave the broker, or a new owner could issue it with other destinations.
  private(set) var savedEpoch: Int64
  private var rewound: Set<String> = []
  /// A waiting origin repeats its grant, so that regions which have lost their tables exchange them again.
  private var repeats: PollSchedule = PollSchedule(from: .seconds(2), to: .seconds(30), now: .now())

  init(_ saved: RelayGrant) { (grant, savedEpoch) = (saved, saved.epoch) }

  var isSaved: Bool { grant.epoch == savedEpoch }
  var nextRepeat: NIODeadline? { grant.isWaiting ? repeats.next : nil }

  mutating func saved(epoch: Int64) { savedEpoch = max(savedEpoch, epoch) }

  mutating func noteRewind(to region: String) { rewound.insert(region) }

  mutating func supersede(_ earlier: RelayGrant) { grant.supersede(earlier) }

  mutating func renew(for topic: Topic, plan: ReplicationPlan, pauses: ReplicationPauses, now: NIODeadline) {
    var current: RelayGrant = RelayGrant(
      origin: grant.origin, head: topic.log.lastConfirmed, denied: plan.deniedClusters)
    let replicators: [String: any TopicReplicator] = topic.runningReplicators
    for region in plan.remoteClusters where plan.relay?.contains(region) == true {
      let replicator: Replicator? = replicators[region] as? Replicator
      current.terms[region] = replicator?.relayTerms() ?? grant.terms[region]
      current.terms[region]?.isPaused = pauses.pause(of: topic.name, to: region) != nil
      if replicator?.awaitsMarks == true { current.isWaiting = true }
    }
    let (before, nowMs): (Int64, Int64) = (grant.version, WallClock.nowMs())
    grant.renew(as: current, rewound: rewound, nowMs: nowMs)
    rewound = []
    if grant.version != before {
      repeats.changed(now: now)
    } else if nextRepeat.map({ $0 <= now }) == true {
      grant.repeatAsNew(nowMs: nowMs)
    }
    if grant.version != before { repeats.asked(now: now) }
  }
}
