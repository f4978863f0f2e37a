import EventLoops
import Queues

/// Limits how much all links compress in one turn of a loop, so that local clients get their turn. Confined to that loop.
final class CompressionPacer: @unchecked Sendable {
  /// The total time spent compressing.
  private(set) var zstdTime: TimeAmount = .zero
  private let eventLoop: any EventLoop
  private var bytes: Int = 0
  private var isSpent: Bool = false
  private var waiting: Deque<() -> Void> = []

  init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// The bytes that zstd compresses in a few milliseconds.
  static func bytesPerTurn(level: Int) -> Int { level <= 3 ? 512 << 10 : level <= 9 ? 128 << 10 : 16 << 10 }

  /// Whether work that cannot wait, such as small reads and non-persistent messages, has far exceeded this turn's limit.
  func isOverrun(level: Int) -> Bool { isSpent && bytes >= 8 * Self.bytesPerTurn(level: level) }

  func compressed(_ count: Int, level: Int, in time: TimeAmount) {
    zstdTime = zstdTime + time
    bytes += count
    // A full read is slightly smaller than the limit, and must also end the turn.
    guard !isSpent, bytes >= Self.bytesPerTurn(level: level) / 2 else { return }
    isSpent = true
    eventLoop.executeInNextTurn { [self] in
      (bytes, isSpent) = (0, false)
      while !isSpent, let work = waiting.popFirst() { work() }
    }
  }

  /// Runs `work` now, or in the first turn that has capacity for it.
  func run(_ work: @escaping () -> Void) {
    if isSpent || !waiting.isEmpty { waiting.append(work) } else { work() }
  }
}
