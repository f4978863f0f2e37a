import EventLoops
import TopicLog

/// Whether subscription reports can reach a region.
package enum ReportRoute: Hashable, Sendable {
  /// The topic's stream is open. One message may carry this many bytes.
  case open(maxBytes: Int)
  /// There is no stream; the reason is nil unless something has failed.
  case closed(reason: String?)
  /// The region no longer has the topic. Once it is created again, its stream reports everything.
  case deleted
  /// The region runs an earlier release.
  case unsupported
  /// Apache Pulsar uses markers instead.
  case pulsar
}

/// A replicator that also carries subscription reports. Used on the topic's loop.
package protocol SubscriptionTransport: TopicReplicator {
  var reportRoute: ReportRoute { get }
  /// The local positions after the lower bound that the other region has, and this log has lost.
  var lostPositions: ClosedRange<Position>? { get }
  /// The other region can have no later entry of this log.
  var lastShared: Position { get }
  /// The other region may use later local positions for messages that this log has lost. Nil once that is ruled out.
  var unverifiedAfter: Position? { get }
  /// Sends encoded reports on the stream's connection, and returns the encoded replies.
  func send(reports: [[UInt8]]) -> EventLoopFuture<[[UInt8]]>
}
