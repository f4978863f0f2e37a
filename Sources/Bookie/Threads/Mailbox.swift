import EventLoops

/// A queue that hands over everything in it at once: one lock per batch on both sides.
final class Mailbox<Element>: @unchecked Sendable {
  /// Its value says whether the taker is wanted: for elements, a turn, or the end.
  private let lock = ConditionLock<Bool>(value: false)
  private var elements: [Element] = []
  private var isClosed = false

  /// Adds an element. Returns false, and drops it, once closed.
  /// - Parameter wakes: if not, the caller has to take it or to call ``wake()``.
  @discardableResult
  func push(_ element: Element, wakes: Bool = true) -> Bool {
    lock.lock()
    guard !isClosed else {
      lock.unlock(withValue: true)
      return false
    }
    elements.append(element)
    if wakes { lock.unlock(withValue: true) } else { lock.unlock() }
    return true
  }

  /// Gives the taker a turn, also without an element.
  func wake() {
    lock.lock()
    lock.unlock(withValue: true)
  }

  /// Number of elements waiting.
  var count: Int {
    lock.lock()
    defer { lock.unlock() }
    return elements.count
  }

  /// Whether ``wait(until:)`` would return at once.
  var hasMail: Bool { lock.value }

  /// Blocks until there is something to take, it is closed, or the time has come.
  func wait(until deadline: NIODeadline?) {
    guard let deadline else {
      lock.lock(whenValue: true)
      return lock.unlock()
    }
    let seconds = Double((deadline - .now()).nanoseconds) / 1e9
    if seconds > 0, lock.lock(whenValue: true, timeoutSeconds: seconds) { lock.unlock() }
  }

  /// Takes everything queued, at most `limit`, without waiting.
  /// - Returns: the elements, none if there are none; nil when closed and empty.
  func take(limit: Int = .max) -> [Element]? {
    lock.lock()
    if elements.isEmpty {
      defer { unlockAfterTaking() }
      return isClosed ? nil : []
    }
    let taken: [Element]
    if elements.count <= limit {
      taken = elements
      elements = []
    } else {
      taken = Array(elements.prefix(limit))
      elements.removeFirst(limit)
    }
    unlockAfterTaking()
    return taken
  }

  /// Nobody is woken for nothing.
  private func unlockAfterTaking() {
    if isClosed || !elements.isEmpty {
      lock.unlock(withValue: true)
    } else {
      lock.unlock(withValue: false, wakingOne: false)
    }
  }

  /// Refuses further elements; the taker gets what is queued and then nil.
  func close() {
    lock.lock()
    isClosed = true
    lock.unlock(withValue: true)
  }
}
