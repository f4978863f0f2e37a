import EventLoops

/// A time limit that starts again whenever less work remains than ever before. A value without I/O.
package struct ProgressDeadline: Sendable {
  private let limit: TimeAmount
  private var deadline: NIODeadline
  private var least: Int = .max

  package init(_ limit: TimeAmount, now: NIODeadline) { (self.limit, deadline) = (limit, now + limit) }

  /// - Parameter remaining: nil or 0 if the work has not been counted.
  package mutating func hasPassed(remaining: Int?, now: NIODeadline) -> Bool {
    if let remaining, remaining > 0, remaining < least {
      // The first count has nothing to be compared with.
      if least != .max { deadline = now + limit }
      least = remaining
    }
    return now >= deadline
  }
}
