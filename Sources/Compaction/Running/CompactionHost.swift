/// What compaction asks its topic, on the log's loop.
package protocol CompactionHost: AnyObject {
  /// The highest failover epoch in the log.
  var logEpoch: Int { get }
  /// Whether the topic exchanges messages with other regions, or has done so.
  var hasOtherRegions: Bool { get }
  /// Whether the topic has stored messages of more than one origin.
  var hasSeveralOrigins: Bool { get }
  /// Whether all those regions are connected.
  var areRegionsConnected: Bool { get }
}
