import PulsarWire

/// Finds the messages that Go wrote for a closed producer, and that arrive after it has moved to another broker. That
/// broker would store them ahead of the earlier ones, which Go has yet to resend.
struct LateSends {
  private struct Producer {
    var lastSequenceID: UInt64 = 0
    var unconfirmed: Int = 0
    /// Resent messages must not be counted twice.
    var mayResend: Bool = false
    var mustResend: Bool = false
  }

  private var producers: [FrameHead.Handle: Producer] = [:]

  /// - Parameter hasMoved: whether it is opened at another broker than before. The same broker keeps the order itself.
  mutating func open(_ handle: FrameHead.Handle, hasMoved: Bool) {
    guard case .producer = handle else { return }
    var producer: Producer = producers[handle] ?? Producer()
    producer.mayResend = producer.unconfirmed > 0
    if hasMoved, producer.mayResend { producer.mustResend = true }
    producers[handle] = producer
  }

  mutating func close(_ handle: FrameHead.Handle) { producers[handle] = nil }

  mutating func confirm(_ handle: FrameHead.Handle) { producers[handle]?.unconfirmed -= 1 }

  /// Returns false if the message may overtake earlier ones.
  mutating func admits(_ sequenceID: UInt64, isChunk: Bool, of handle: FrameHead.Handle) -> Bool {
    guard var producer = producers[handle] else { return true }
    // The chunks of a message share its ID.
    let isResent: Bool = isChunk ? sequenceID < producer.lastSequenceID : sequenceID <= producer.lastSequenceID
    if producer.mustResend, !isResent { return false }
    if isResent, producer.mayResend || producer.mustResend { producer = Producer() }
    producer.lastSequenceID = sequenceID
    producer.unconfirmed += 1
    producers[handle] = producer
    return true
  }
}
