import EventLoops

/// What a log has written and read in the last minute, in the classes of Pulsar's metrics.
public struct LogActivity: Sendable {
  /// Each is a count of entries unless its name says otherwise.
  public enum Figure: Int, CaseIterable, Sendable {
    case written, writeMicroseconds, writtenBytes, cached, cachedBytes, cold, coldBytes, evictions
    case within500us, within1ms, within5ms, within10ms, within20ms, within50ms, within100ms, within200ms, within1s,
      slower
    case upTo128, upTo512, upTo1K, upTo2K, upTo4K, upTo16K, upTo100K, upTo1M, larger
  }

  private static let figures = Figure.larger.rawValue + 1
  private static let minute: UInt64 = 60_000_000_000

  /// Those of the present minute, then those of the one before. Empty in a log that nobody has used.
  private var counts: [Int] = []
  private var present: UInt64 = 0

  /// Counts a run of entries that were stored together.
  public mutating func stored(_ indices: Range<Int>, after time: TimeAmount, now: NIODeadline, size: (Int) -> Int) {
    advance(to: now)
    let microseconds = Int(time.nanoseconds / 1000)
    add(indices.count, to: .written)
    add(indices.count, to: Self.figure(microseconds: microseconds))
    add(indices.count * microseconds, to: .writeMicroseconds)
    counts.withUnsafeMutableBufferPointer { counts in
      for index in indices {
        let size = size(index)
        counts[Self.figure(size: size).rawValue] += 1
        counts[Figure.writtenBytes.rawValue] += size
      }
    }
  }

  mutating func read(_ entries: LogEntries, isCached: Bool, now: NIODeadline) {
    guard let first = entries.first, let last = entries.last else { return }
    advance(to: now)
    let bytes =
      first.position.ledgerID == last.position.ledgerID
      ? Int(last.cumulativeLength - first.cumulativeLength) + first.payload.readableBytes
      : entries.byteCount
    add(entries.count, to: isCached ? .cached : .cold)
    add(bytes, to: isCached ? .cachedBytes : .coldBytes)
  }

  mutating func evicted(now: NIODeadline) {
    advance(to: now)
    add(1, to: .evictions)
  }

  /// By the raw value of ``Figure``. Of the minute before, as much counts as the last sixty seconds overlap it.
  public func lastMinute(now: NIODeadline) -> [Double] {
    var copy = self
    copy.advance(to: now)
    let overlap = 1 - Double(now.uptimeNanoseconds % Self.minute) / Double(Self.minute)
    return (0..<Self.figures).map { Double(copy.counts[$0]) + overlap * Double(copy.counts[Self.figures + $0]) }
  }

  private mutating func add(_ count: Int, to figure: Figure) { counts[figure.rawValue] &+= count }

  private mutating func advance(to now: NIODeadline) {
    let minute = now.uptimeNanoseconds / Self.minute
    guard minute != present || counts.isEmpty else { return }
    let none = [Int](repeating: 0, count: Self.figures)
    counts = none + (minute == present + 1 && !counts.isEmpty ? Array(counts.prefix(Self.figures)) : none)
    present = minute
  }

  private static func figure(microseconds: Int) -> Figure {
    switch microseconds {
    case ...500: .within500us
    case ...1_000: .within1ms
    case ...5_000: .within5ms
    case ...10_000: .within10ms
    case ...20_000: .within20ms
    case ...50_000: .within50ms
    case ...100_000: .within100ms
    case ...200_000: .within200ms
    case ...1_000_000: .within1s
    default: .slower
    }
  }

  private static func figure(size: Int) -> Figure {
    switch size {
    case ...128: .upTo128
    case ...512: .upTo512
    case ...1_024: .upTo1K
    case ...2_048: .upTo2K
    case ...4_096: .upTo4K
    case ...16_384: .upTo16K
    case ...102_400: .upTo100K
    case ...1_048_576: .upTo1M
    default: .larger
    }
  }
}
