import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct CompressionBackoffTests {
  /// A sender that manages 200 MB/s with compression to a quarter, and 800 MB/s without. Rates are in MB/s.
  private struct Sender {
    var (now, zstdTime) = (NIODeadline.uptimeNanoseconds(1), TimeAmount.zero)
    var state = CPUBackoff(zstdTime: .zero, now: .uptimeNanoseconds(1))

    mutating func run(seconds: Int = 60, supply: Int = 9999, path: Int = 9999, isPathFull: Bool = false)
      -> (rate: Int, compressedPercent: Int)
    {
      var (total, compressed) = (0, 0)
      for _ in 0..<seconds * 100 {
        let compresses = state.allowsCompression(zstdTime: zstdTime, now: now)
        let bytes = 10_000 * (compresses ? min(supply, 200, 4 * path) : min(supply, 800, path))
        state.sent(bytes, isPathFull: isPathFull)
        if compresses { (compressed, zstdTime) = (compressed + bytes, zstdTime + .nanoseconds(Int64(bytes) * 15 / 4)) }
        (total, now) = (total + bytes, now + .milliseconds(10))
      }
      return (total / seconds / 1_000_000, 100 * compressed / total)
    }
  }

  @Test func aFastPathIsNotSlowedDownAndCompressionResumesAfterTheDrain() {
    var sender = Sender()
    #expect(sender.run().rate > 780)
    _ = sender.run(seconds: 1, supply: 5)
    #expect(sender.run(supply: 5).compressedPercent == 100)
  }

  @Test(arguments: [12, 40, 125, 210]) func aPathThatGainsNothingStaysCompressed(path: Int) {
    var sender = Sender()
    #expect(sender.run(path: path).compressedPercent >= 99)
    #expect(sender.run(path: path, isPathFull: true).compressedPercent == 100)
  }

  @Test(arguments: [1, 50, 190]) func aSenderThatKeepsUpStaysCompressed(supply: Int) {
    var sender = Sender()
    #expect(sender.run(supply: supply).compressedPercent >= (supply > 50 ? 99 : 100))
  }

  @Test func incompressibleDataIsOnlySampled() {
    var (state, now) = (RatioBackoff(), NIODeadline.uptimeNanoseconds(1))
    func compressedBatches(of wireBytes: Int) -> Int {
      (0..<6000).count { _ in
        now = now + .milliseconds(10)
        guard state.allowsCompression(now: now) else { return false }
        state.compressed(bytes: 40_000, to: wireBytes, now: now)
        return true
      }
    }
    #expect(compressedBatches(of: 39_000) < 30)
    #expect(compressedBatches(of: 30_000) >= 5200)
    #expect(compressedBatches(of: 30_000) == 6000)
  }

  @Test func workBeyondOneTurnWaitsInOrder() async {
    let (loop, done) = (MultiThreadedEventLoopGroup.singleton.next(), NIOLockedValueBox([Int]()))
    let inFirstTurn = await loop.perform {
      let pacer = CompressionPacer(on: loop)
      for index in 0..<4 {
        pacer.run {
          pacer.compressed(500_000, level: 1, in: .zero)
          done.withLockedValue { $0.append(index) }
        }
      }
      #expect(!pacer.isOverrun(level: 1) && pacer.isOverrun(level: 19))
      return done.withLockedValue { $0 }
    }
    #expect(inFirstTurn == [0])
    await eventually { done.withLockedValue { $0 } == [0, 1, 2, 3] }
  }
}
