import Access
import PulsarWire
import Telemetry
import TopicLog

/// Checks entries that the log has just stored, before a watermark or a counter moves and before anyone gets a receipt.
///
/// It compares them with what was stored before. ``PublishJudge`` admitted them by what was in flight, so the two are independent.
enum StoredRunCheck {
  typealias Violation = (invariant: Invariant, detail: String)

  /// Checks that the entries come after the previous ones and that the counters include each of their messages once.
  static func violation(
    first: Position, after previous: Position, messages: Int64, isLocal: Bool, before: TopicCounters,
    after: TopicCounters
  ) -> Violation? {
    guard first > previous else { return (.growingPositions, "entry \(first) was stored after entry \(previous)") }
    let added = UInt64(truncatingIfNeeded: messages)
    guard after.nextIndex == before.nextIndex &+ added,
      after.localMessages == before.localMessages &+ (isLocal ? added : 0)
    else { return (.honestLag, "\(messages) messages at \(first) changed the counters from \(before) to \(after)") }
    return nil
  }

  /// Checks that the entries of a stream continue its origin's watermark without a duplicate or a gap.
  ///
  /// - Parameter mayReturn: whether a refill restores a topic that this region has lost.
  static func violation(
    of steps: some Sequence<OriginStep>, stamped origin: OriginStamp?, from key: OriginKey, watermark: OriginPosition,
    local: OriginKey,
    mayReturn: Bool = false
  ) -> Violation? {
    guard key != local || mayReturn else { return (.permittedRegion, "entries of \(key) returned to their origin") }
    guard let origin, origin.incarnation == key.incarnation, origin.region == key.region else {
      return (.watermarkKey, "an entry from \(key) was stored without that origin")
    }
    var last = watermark
    for step in steps {
      let position = step.position
      guard position > last else {
        return (position == last ? .exactlyOnce : .order, "entry \(position) of \(key) was stored after \(last)")
      }
      guard step.previous == last else {
        return (.contiguousWatermark, "entry \(position) of \(key) follows \(step.previous), not \(last)")
      }
      last = position
    }
    return nil
  }
}
