import EventLoops

/// One subscription's part of the broker's memory for reads. Confined to its loop.
final class ReadAccount: @unchecked Sendable {
  private let memory: MemoryBudget.Share
  private var buffered: Int = 0
  /// Taken for it after a wait, and valid only while it is being resumed.
  private var granted: Int = 0
  private(set) var isWaiting: Bool = false

  init(of memory: MemoryBudget.Share) { self.memory = memory }

  deinit { memory.charge(-buffered) }

  /// The size of the next read.
  var allowance: Int { max(MemoryBudget.smallPiece, memory.budget.spare) }
  var isTight: Bool { memory.budget.isTight }

  /// Takes memory for a read, which must ``release(_:)`` it. If it returns false, `subscription` dispatches again later.
  func reserve(_ bytes: Int, for subscription: Subscription) -> Bool {
    if granted > 0 {
      memory.charge(bytes - exchange(&granted, with: 0))
      return true
    }
    guard !isWaiting else { return false }
    if memory.take(bytes) { return true }
    isWaiting = true
    // The wait must not keep a closed subscription's account alive, because it may be waiting for that account's bytes.
    memory.wait(for: max(1, bytes)) { [weak self, memory, loop = subscription.eventLoop, weak subscription] in
      loop.execute { [weak self, weak subscription] in
        guard let self else { return memory.charge(-max(1, bytes)) }
        (isWaiting, granted) = (false, max(1, bytes))
        subscription?.dispatch()
        memory.charge(-exchange(&granted, with: 0))
      }
    }
    return false
  }

  func release(_ bytes: Int) { memory.charge(-bytes) }

  /// The subscription keeps so many bytes that it could not deliver yet.
  func keep(_ bytes: Int) { memory.charge(bytes - exchange(&buffered, with: bytes)) }
}
