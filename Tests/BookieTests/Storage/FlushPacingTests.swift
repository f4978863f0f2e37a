import Glibc
import TestSupport
import Testing

@testable import Bookie

@Suite(.oneCore) struct FlushPacingTests {
  @Test(arguments: [(1, 64), (8, 64), (64, 4)])
  func onlyAFlushThatHasTimeGoesInPieces(kibAddedMeanwhile: Int, pieces: Int) {
    var pacing = FlushPacing()
    #expect((1...256).count { step in pacing.wrote(64 << 10) { step * kibAddedMeanwhile << 10 } } == pieces)
  }

  @Test(arguments: [true, false]) func piecesAreForTheSakeOfAddsAndAreNotSynced(areComing: Bool) throws {
    let rig = try filled()
    if !areComing { rig.pass(.milliseconds(60)) }
    var actions: [String: Int] = [:]
    rig.disk.fault = { action, path in
      if path.hasSuffix(".log") { actions[action, default: 0] += 1 }
      return nil
    }
    rig.checkpoint()
    #expect(actions["Writing out"] == (areComing ? 4 : nil))
    // One is the header's, and one the last.
    #expect(actions["Syncing"] == 2 && rig.has(1, 1999))
  }

  /// The system tells of a lost write once: the sync at the end would succeed.
  @Test func aPieceThatFailsFailsItsFlush() throws {
    let rig = try filled()
    rig.disk.fault = { action, _ in action == "Writing out" ? EIO : nil }
    rig.checkpoint()
    let statistics = rig.storage?.state.withLockedValue { $0.statistics }
    #expect(statistics?.failedFlushes == 1 && statistics?.flushedBytes == 0)
    rig.disk.fault = nil
    rig.checkpoint()
    #expect(rig.storage?.state.withLockedValue { $0.statistics.flushedBytes > 1 << 20 } == true)
    #expect(rig.has(1, 0) && rig.has(1, 1999))
  }

  /// With a megabyte in the write cache that came a moment ago.
  private func filled() throws -> StorageRig {
    let rig = try StorageRig { ($0.writeCacheSize, $0.entryLogSizeLimit) = (8 << 20, 8 << 20) }
    let answers = Answers()
    for entry: Int64 in 0..<2000 { rig.add(1, entry, to: answers) }
    rig.settle()
    rig.pass(.milliseconds(2))
    return rig
  }
}
