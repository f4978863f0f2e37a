/// One backlog's access to the ``BackgroundPacer``. Confined to its loop.
///
/// Twice the bytes by which the backlog grows pass without a wait. So pacing never keeps a backlog from shrinking, and never
/// delays a topic that is caught up.
package final class BackgroundShare: @unchecked Sendable {
  /// Bounds the burst of a backlog that something else has held up.
  private static let mostCredit: Int = 16 << 20

  private let pacer: BackgroundPacer
  private let eventLoop: any EventLoop
  private var piece: Int = 0
  private var isWaiting: Bool = false
  private var credit: Int = 0
  private var appended: Int64

  /// - Parameter appended: a count of the bytes that have been added to the backlog.
  package init(of pacer: BackgroundPacer, on eventLoop: any EventLoop, appended: Int64 = 0) {
    (self.pacer, self.eventLoop, self.appended) = (pacer, eventLoop, appended)
  }

  deinit { if piece > 0 { pacer.settle(piece, used: 0) } }

  /// The bytes that may be handled now, `Int.max` without a limit. If it is nil, `resume` is called later, unless an earlier
  /// call is still waiting.
  package func allowance(backlog: Int = .max, appended: Int64 = 0, resume: @escaping @Sendable () -> Void) -> Int? {
    credit = min(Self.mostCredit, credit + 2 * Int(min(max(0, appended - self.appended), Int64(Self.mostCredit))))
    self.appended = appended
    guard backlog > pacer.negligibleBytes, backlog > credit, pacer.isLimiting(now: .now()) else { return .max }
    if piece > 0 { return piece }
    if credit > pacer.negligibleBytes { return credit }
    guard !isWaiting else { return nil }
    let granted: Int? = pacer.request(on: eventLoop) { [weak self, pacer] piece in
      guard let self else { return pacer.settle(piece, used: 0) }
      (self.piece, isWaiting) = (piece, false)
      resume()
    }
    (piece, isWaiting) = (granted ?? 0, granted == nil)
    return granted == 0 ? .max : granted
  }

  /// Waits for an allowance, for at most the time that the pieces of the other backlogs take. Call it on the loop, from one
  /// task at a time.
  package nonisolated(nonsending) func nextAllowance(appended: Int64) async throws -> Int {
    while true {
      try Task.checkCancellation()
      let allowed: Int? = await withCheckedContinuation { continuation in
        // Only a call that returns nil is resumed.
        if let bytes = allowance(appended: appended, resume: { continuation.resume(returning: nil) }) {
          continuation.resume(returning: bytes)
        }
      }
      if let allowed { return allowed }
    }
  }

  /// So many bytes were handled. One entry can be larger than the allowance.
  package func used(_ bytes: Int) {
    guard piece > 0 else {
      credit = max(0, credit - bytes)
      return
    }
    pacer.settle(piece, used: bytes)
    piece = 0
  }
}
