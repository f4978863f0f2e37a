/// Keeps the late messages of a closed Go producer from overtaking their own resend.
///
/// Go queues requests and messages separately, and keeps its connection and producer ID. The end of what it wrote for a
/// closed producer can therefore arrive after the new one is open. If that were stored, deduplication would confirm the
/// earlier messages without storing them.
package struct ResendOrder: Sendable {
  private var last: (sequenceID: UInt64, chunk: Int32) = (0, 0)
  private var unconfirmed: Int = 0
  /// With key-based batches, a falling ID does not show the start of a resend.
  private var isAscending: Bool = true
  package private(set) var awaitsResend: Bool = false

  package init() {}

  /// Whether a message has arrived that has no receipt.
  package var hasUnconfirmed: Bool { unconfirmed > 0 }

  /// The producer was created, or created again.
  package mutating func open() { awaitsResend = hasUnconfirmed }

  package mutating func confirm(_ count: Int) { unconfirmed -= count }

  /// The run has arrived while the producer was not open.
  package mutating func discard(_ run: PublishRun) {
    guard let send = run.sends.last else { return }
    last = Self.place(of: send)
    unconfirmed += run.count
  }

  /// The part of the run that may be stored; nil if there is none.
  package mutating func admit(_ run: PublishRun) -> PublishRun? {
    var skipped: Int = 0
    for send in run.sends {
      let place: (sequenceID: UInt64, chunk: Int32) = Self.place(of: send)
      if !awaitsResend {
        if place < last { isAscending = false }
      } else if isAscending, place <= last {
        (awaitsResend, unconfirmed) = (false, 0)
      } else {
        skipped += 1
      }
      last = place
    }
    unconfirmed += run.count - skipped
    return awaitsResend ? nil : run.part(skipped..<run.count)
  }

  private static func place(of send: PublishRun.Send) -> (sequenceID: UInt64, chunk: Int32) {
    (send.sequenceID, send.sequence.chunk?.index ?? 0)
  }
}
