/// When a flush waits for the disk to take what it has written so far.
///
/// A journal's sync waits for all that its disk is writing: tens of milliseconds, if that is a whole half of the write cache. So a
/// flush that has time gives the disk small pieces. That is slower, and ends for good once the other half fills quickly.
struct FlushPacing {
  static let pieceBytes = 256 * 1024
  /// How many times faster than the adds a flush must be to have time.
  private static let lead = 4
  /// So much may come in any case: a backlog that is paced arrives in bursts.
  private static let slack: Int = 1 << 20

  private var written = 0
  private var given = 0
  private var isHurried = false

  /// Counts bytes in, and says whether a piece ends here.
  /// - Parameter waiting: bytes that have come since the flush began.
  mutating func wrote(_ bytes: Int, waiting: () -> Int) -> Bool {
    written += bytes
    guard !isHurried, written - given >= Self.pieceBytes else { return false }
    given = written
    let waiting = waiting()
    isHurried = waiting > max(written / Self.lead, Self.slack)
    return !isHurried
  }
}
