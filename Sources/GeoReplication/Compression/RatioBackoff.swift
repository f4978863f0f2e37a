import EventLoops

/// Suspends compression for a stream whose data does not shrink. Each stream has its own, because topics differ.
struct RatioBackoff {
  private static let sampleBytes: Int = 64 << 10

  private var resumesAt: NIODeadline = .distantPast
  private var sample: (bytes: Int32, wireBytes: Int32) = (0, 0)
  private var poorSamples: UInt8 = 0

  func allowsCompression(now: NIODeadline) -> Bool { now >= resumesAt }

  mutating func compressed(bytes: Int, to wireBytes: Int, now: NIODeadline) {
    let (before, after): (Int, Int) = (Int(sample.bytes) + bytes, Int(sample.wireBytes) + wireBytes)
    guard before >= Self.sampleBytes else { return sample = (Int32(before), Int32(clamping: after)) }
    sample = (0, 0)
    guard after * 10 > before * 9 else { return poorSamples = 0 }
    resumesAt = now + .milliseconds(125 << Int64(poorSamples))
    poorSamples = min(poorSamples + 1, 6)
  }
}
