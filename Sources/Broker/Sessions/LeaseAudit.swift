import Catalog
import Election
import EventLoops
import Topics

/// Checks R17 for the receipts and messages that leave a session, independently of the ``LeaseHold`` that lets them pass.
///
/// A lease can end at any moment after that decision, so the audit begins before it, and accepts a lease that was held at any time
/// since. A violation fences the topic and closes the connection. Used on the session's loop.
struct LeaseAudit {
  private let session: ClientSession
  private let start: BootTime = .now()

  init(_ session: ClientSession) { self.session = session }

  /// Returns false if the reply must not be sent.
  func allows(_ reply: PublishReply) -> Bool {
    switch reply.outcome {
    case .receipt, .receipts:
      guard case .open(reply.life, let topic, let producer, _) = session.producers[reply.producerID],
        producer.kind == .client
      else { return true }
      return requireLease(of: topic, for: "a receipt")
    default: return true
    }
  }

  /// Returns false if the messages must not be sent.
  func allowsMessages(to sink: SessionConsumerSink) -> Bool {
    guard case .open(let topic, _, _, _, _) = session.consumers[sink.consumerID] else { return true }
    return requireLease(of: topic, for: "a message")
  }

  private func requireLease(of topic: LoadedTopic, for output: StaticString) -> Bool {
    if topic.lease.wasHeld(since: start) { return true }
    topic.fence(violating: .leasedService, "\(output) was about to be sent without the namespace's lease")
    session.abort("topic \(topic.name) was fenced")
    return false
  }
}
