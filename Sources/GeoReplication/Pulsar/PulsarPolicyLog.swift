import Catalog
import Schemas

/// The global policies in a Pulsar cluster's `__change_events` topic, and how to make them equal to this region's.
///
/// Pulsar applies the last event in its log, whereas Meridian applies the latest stamp. They converge because Meridian appends
/// an event whenever the last one is older than its own policies. That event carries the stamp, so it is written only once.
///
/// Meridian applies the events of Pulsar's `__change_events` without creating that topic. An existing copy receives no
/// new events.
struct PulsarPolicyLog {
  enum Step: Equatable {
    case adopt(PulsarPolicyEvent)
    case publish(PulsarPolicyEvent)
  }

  private let cluster: String
  /// The latest, with which events are written.
  private let schema: AvroCodec?
  private var last: [TopicName: (event: PulsarPolicyEvent, isFromMeridian: Bool)] = [:]

  init(of cluster: String, schema: AvroCodec? = nil) { (self.cluster, self.schema) = (cluster, schema) }

  var topics: [TopicName] { Array(last.keys) }

  mutating func append(_ event: PulsarPolicyEvent, isFromMeridian: Bool) {
    var event: PulsarPolicyEvent = event
    // A change made in this cluster is later than the event before it, even if the cluster's clock is behind.
    if !isFromMeridian, event.stamp.region == cluster, let before = last[event.topic]?.event.stamp {
      event.stamp.timeMs = max(event.stamp.timeMs, min(before.timeMs, .max - 1) + 1)
    }
    last[event.topic] = (event, isFromMeridian)
  }

  /// - Parameter local: this region's policies, as they were before the log was read.
  func step(for topic: TopicName, local: GlobalTopicPolicies?) throws -> Step? {
    let remote: (event: PulsarPolicyEvent, isFromMeridian: Bool)? = last[topic]
    guard let local else {
      guard var event = remote?.event else { return nil }
      // The original has policies that the event lacks, so it must win if it still arrives from its region.
      if remote?.isFromMeridian == true, event.stamp.timeMs > .min { event.stamp.timeMs -= 1 }
      return .adopt(event)
    }
    // The policies that outlive a deletion are written back, or Pulsar's next event would remove them after all.
    let isAppliedDeletion: Bool = remote?.event.isDeletion == true && remote?.event.stamp == local.stamp
    if let remote, remote.event.stamp >= local.stamp, !isAppliedDeletion {
      return remote.isFromMeridian || remote.event.stamp == local.stamp ? nil : .adopt(remote.event)
    }
    var fields = PulsarPolicyFields(remote?.event.fields.values ?? [:], schema: schema)
    guard (try? fields.applied(to: local.policies, from: cluster)) != local.policies else { return nil }
    try fields.update(from: local.policies, for: cluster)
    return .publish(PulsarPolicyEvent(topic: topic, fields: fields, stamp: local.stamp))
  }
}
