import EventLoops

/// One producer's side of a replication quorum: keeps the news that it is closed behind its held receipts.
///
/// Confined to the topic's loop.
final class HeldAnswers: @unchecked Sendable {
  /// How long a closing producer or topic waits for held receipts. Without them, clients send stored messages again.
  static let closingTimeout: TimeAmount = .seconds(2)

  let sender: ReceiptGate.Sender
  private weak var quorum: TopicQuorum?
  private var count: Int = 0
  private var closings: [PublishReply.Outcome] = []
  /// Once an answer is left out, no later one may follow: clients expect them in order.
  private var isAbandoned: Bool = false

  init(of producer: TopicProducer, in quorum: TopicQuorum) {
    sender = ReceiptGate.Sender(producer.name)
    self.quorum = quorum
  }

  /// Returns true if the outcome is sent later, or never.
  func intercepts(_ outcome: PublishReply.Outcome, of producer: TopicProducer) -> Bool {
    switch outcome {
    case .receipt(let sequenceID, _, _):
      guard let quorum else { return isAbandoned }
      quorum.hold(outcome, as: .duplicate, sequenceID: sequenceID, of: producer)
    case .failed, .closedForRejection:
      guard count > 0, let quorum else { return isAbandoned }
      quorum.hold(outcome, as: .answer, sequenceID: 0, of: producer)
    case .closedByBroker, .closedByClient:
      guard count > 0, !isAbandoned else { return false }
      closings.append(outcome)
      producer.port.eventLoop.scheduleTask(in: Self.closingTimeout) { self.abandon(producer) }
    default: return false
    }
    return true
  }

  func add(_ answers: Int) { count += answers }

  /// Sends an outcome that stands for so many held answers.
  func release(_ outcome: PublishReply.Outcome, answers: Int, to producer: TopicProducer) {
    count -= answers
    assert(count >= 0, "more answers were released than held")
    if !isAbandoned { producer.sendHeld(outcome) }
    if count == 0 { sendClosings(to: producer) }
  }

  /// Leaves the held messages unanswered; the client sends them again or reports an error.
  func abandon(_ producer: TopicProducer) {
    isAbandoned = true
    sendClosings(to: producer)
  }

  private func sendClosings(to producer: TopicProducer) {
    for outcome in exchange(&closings, with: []) { producer.announce(outcome) }
  }
}
