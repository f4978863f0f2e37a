import EventLoops

/// The bytes that one broker's topics may still drop for one cut. Each topic drops whole entries, so without a shared budget
/// many topics with a few large entries would lose far more than the cut requires.
struct DropBudget: Sendable {
  private let remaining: NIOLockedValueBox<Double>

  init(bytes: Double) { remaining = NIOLockedValueBox(bytes) }

  /// Returns false if the budget was already used up. The last drop may exceed it.
  func spend(_ bytes: Int64) -> Bool {
    remaining.withLockedValue { left in
      defer { left -= Double(bytes) }
      return left > 0
    }
  }
}
