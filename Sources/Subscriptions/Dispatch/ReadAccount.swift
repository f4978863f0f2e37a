import EventLoops

/// One subscription's part of the broker's memory for reads. Confined to its loop.
final class ReadAccount: @unchecked Sendable {
  private let budget: MemoryBudget
  private var buffered: Int = 0
  /// Taken for it after a wait, and valid only while it is being resumed.
  private var granted: Int = 0
  private(set) var isWaiting: Bool = false

  init(of budget: MemoryBudget) { self.budget = budget }

  deinit { budget.charge(-buffered) }

  /// The size of the next read.
  var allowance: Int { max(MemoryBudget.smallPiece, budget.spare) }
  var isTight: Bool { budget.isTight }

  /// Takes memory for a read, which must ``release(_:)`` it. If it returns false, `subscription` dispatches again later.
  func reserve(_ bytes: Int, for subscription: Subscription) -> Bool {
    if granted > 0 {
      budget.charge(bytes - exchange(&granted, with: 0))
      return true
    }
    guard !isWaiting else { return false }
    if budget.take(bytes) { return true }
    isWaiting = true
    // The wait must not keep a closed subscription's account alive, because it may be waiting for that account's bytes.
    budget.wait(for: max(1, bytes)) { [weak self, budget, loop = subscription.eventLoop, weak subscription] in
      loop.execute { [weak self, weak subscription] in
        guard let self else { return budget.charge(-max(1, bytes)) }
        (isWaiting, granted) = (false, max(1, bytes))
        subscription?.dispatch()
        budget.charge(-exchange(&granted, with: 0))
      }
    }
    return false
  }

  func release(_ bytes: Int) { budget.charge(-bytes) }

  /// The subscription keeps so many bytes that it could not deliver yet.
  func keep(_ bytes: Int) { budget.charge(bytes - exchange(&buffered, with: bytes)) }
}
