/// Spreads work over time at a rate in bytes. Idle time is not saved up, so no burst follows a pause.
package struct BytePacer: Sendable {
  /// 0 for no limit. A change applies to later charges.
  package var bytesPerSecond: Int
  private let longestCharge: TimeAmount
  private var freeAt: NIODeadline = .distantPast

  /// - Parameter longestCharge: bounds the delay that one charge adds, so that raising a very low rate takes effect.
  package init(bytesPerSecond: Int, longestCharge: TimeAmount = .seconds(86_400)) {
    (self.bytesPerSecond, self.longestCharge) = (bytesPerSecond, longestCharge)
  }

  /// When work may continue; nil if it may continue now.
  package func busyUntil(now: NIODeadline) -> NIODeadline? { freeAt > now ? freeAt : nil }

  /// Returns the time that is allotted to the bytes, which follows that of all earlier charges.
  @discardableResult
  package mutating func charge(_ bytes: Int, now: NIODeadline) -> Range<NIODeadline> {
    guard bytesPerSecond > 0 else { return now..<now }
    let start: NIODeadline = max(freeAt, now)
    freeAt = start + time(for: max(0, bytes))
    return start..<freeAt
  }

  /// Corrects a charge that was an estimate. A negative number is a refund.
  package mutating func correct(by bytes: Int) {
    if bytesPerSecond > 0 { freeAt = freeAt + time(for: bytes) }
  }

  private func time(for bytes: Int) -> TimeAmount {
    let bound: Double = Double(longestCharge.nanoseconds)
    return .nanoseconds(Int64(max(-bound, min(bound, Double(bytes) / Double(bytesPerSecond) * 1e9))))
  }
}

/// A ``BytePacer`` that tasks share. Its waits throw if the task is cancelled.
package final class SharedPacer: Sendable {
  private let pacer: NIOLockedValueBox<BytePacer>

  package init(bytesPerSecond: Int) { pacer = NIOLockedValueBox(BytePacer(bytesPerSecond: bytesPerSecond)) }

  /// For bytes that are about to be transferred: waits until their time begins.
  package func admit(_ bytes: Int) async throws {
    try Task.checkCancellation()
    try await wait(until: charge(bytes).lowerBound)
  }

  /// For bytes that were transferred: waits until their time ends.
  package func pay(_ bytes: Int) async throws { try await wait(until: charge(bytes).upperBound) }

  /// Charges a transfer that began at `start`, without waiting.
  @discardableResult
  package func charge(_ bytes: Int, since start: NIODeadline = .now()) -> Range<NIODeadline> {
    pacer.withLockedValue { $0.charge(bytes, now: start) }
  }

  package func waitUntilFree() async throws {
    while let end = pacer.withLockedValue({ $0.busyUntil(now: .now()) }) { try await wait(until: end) }
  }

  private func wait(until end: NIODeadline) async throws {
    let rest: TimeAmount = end - .now()
    if rest > .zero { try await pause(for: rest) }
  }
}
