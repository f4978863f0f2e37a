import Synchronization

/// A rule that protects acknowledged messages. It is checked in release builds too, wherever the state that it covers moves.
///
/// A violation is a bug in Meridian. Bad input from a client or a peer is never one: that gets an error response.
public enum Invariant: String, Sendable, CaseIterable {
  /// A region stores each message exactly once.
  case exactlyOnce = "R1"
  /// Each origin's order is the same in every region.
  case order = "R2"
  /// A message enters no region that its policy forbids, and never returns to the incarnation that published it.
  case permittedRegion = "R3"
  /// A watermark is contiguous.
  case contiguousWatermark = "R4"
  /// A watermark belongs to one origin region and incarnation.
  case watermarkKey = "R5"
  /// No entry is skipped silently.
  case noSilentSkip = "R6"
  /// The counters from which lag is computed count every stored message.
  case honestLag = "R7"
  /// Data that a cursor still needs is not trimmed.
  case safeTrim = "R8"
  /// With a synchronous quorum of N regions, a receipt means that N regions store the message.
  case quorumReceipt = "R12"
  /// With automatic failover, only the region that holds the lease sends receipts and dispatches messages.
  case leasedService = "R17"
  /// No consumer gets a message of an aborted or undecided transaction.
  case committedDelivery = "R18"
  /// The positions of a log and of its cursors only grow, and a cursor never passes the end of the log.
  case growingPositions = "positions"

  private static let counter: Atomic<Int> = Atomic(0)

  /// How many violations this process has seen.
  public static var violationCount: Int { counter.load(ordering: .relaxed) }

  /// Counts a violation. The caller logs it and fences the topic.
  public func countViolation() { Self.counter.add(1, ordering: .relaxed) }
}
