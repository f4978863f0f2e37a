/// The properties of a replicator's cursor that are read while the topic is unloaded.
package enum ReplicatorProperty {
  /// The incarnation of the region that the last stream led to.
  package static let incarnation: String = "meridian.incarnation"
  /// Present if the topic was closed with nothing left to send, neither entries nor acknowledgements. A replicator of any
  /// release drops it when it opens a stream.
  package static let settled: String = "meridian.settled"
}
