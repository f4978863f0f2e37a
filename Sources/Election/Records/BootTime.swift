package typealias Milliseconds = Int64

/// A reading of a clock that also runs while its machine is suspended. It means nothing to another process.
package struct BootTime: Hashable, Comparable, Sendable {
  package static let distantPast: BootTime = BootTime(milliseconds: -(1 << 60))
  package static let distantFuture: BootTime = BootTime(milliseconds: 1 << 60)

  package let milliseconds: Milliseconds

  package init(milliseconds: Milliseconds) { self.milliseconds = milliseconds }

  package static func < (a: BootTime, b: BootTime) -> Bool { a.milliseconds < b.milliseconds }
  package static func - (a: BootTime, b: BootTime) -> Milliseconds { a.milliseconds - b.milliseconds }
  package static func + (a: BootTime, b: Milliseconds) -> BootTime { BootTime(milliseconds: a.milliseconds + b) }
}
