/// Spaces out the automatic moves of a namespace. Voters share no clock, so each times it from when it saw this value.
package struct Damping: Codable, Hashable, Sendable {
  static let mostMoves: Int = 8

  /// The automatic moves since the namespace was last calm.
  package private(set) var moves: Int = 0
  /// Cleared by the holder after the interval, so that a voter that hears of the move later does not wait.
  package private(set) var isWaiting: Bool = false

  private var interval: Milliseconds { ElectionTiming.damping << Milliseconds(max(moves - 1, 0)) }

  var afterMove: Damping { Damping(moves: min(moves + 1, Self.mostMoves), isWaiting: true) }

  func nextMove(seenAt seen: BootTime) -> BootTime { isWaiting ? seen + interval : .distantPast }

  /// The wait ends after the interval, and the moves are forgotten after another one.
  func relaxation(seenAt seen: BootTime) -> (at: BootTime, to: Damping)? {
    moves == 0 ? nil : (seen + interval, isWaiting ? Damping(moves: moves) : Damping())
  }
}
