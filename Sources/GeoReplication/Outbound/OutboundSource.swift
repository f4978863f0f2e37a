import PulsarWire
import Topics

/// Chooses the entries of an ``OutboundStream``: a ``Replicator`` or a ``RelayLane``. Called on the topic's loop.
protocol OutboundSource: AnyObject, Sendable {
  var topic: Topic { get }
  /// It outlives the stream, so that reopening does not reset the rate. Only asked for if a policy sets a rate.
  var throttle: ReplicatorThrottle { get }

  /// The stream may have room again.
  func pump()
  /// The stream has started or stopped waiting for the destination to register a schema.
  func schemaWaitChanged(isWaiting: Bool)
  func received(_ receipt: SendReceiptCommand, on stream: OutboundStream)
  /// - Parameter failure: nil if the destination closed the stream.
  func ended(_ stream: OutboundStream, failure: String?)
  /// Stops permanently, and fences the topic so that it is reloaded.
  func stop(violating violation: ReplicationAudit.Violation)
}

extension OutboundSource {
  /// The stream holds back the entries itself, so only a source that reports the wait needs to know.
  func schemaWaitChanged(isWaiting: Bool) {}
}
