import TestSupport
@testable import Region
import EventLoops
import Testing

@Suite(.oneCore) struct MemoryUpkeepTests {
  private func memory(held: Int) -> ProcessMemory {
    ProcessMemory(resident: (held + 70) << 20, anonymous: (held + 50) << 20, used: 50 << 20)
  }

  @Test func whatIsHeldGoesBackWhenThereIsMuchOfIt() {
    var upkeep = MemoryUpkeep()
    let start = NIODeadline.now()
    func isDue(_ held: Int, isBusy: Bool = false, after seconds: Int64 = 0) -> Bool {
      upkeep.isDue(memory(held: held), isBusy: isBusy, now: start + .seconds(seconds))
    }
    #expect(!isDue(31))
    #expect(isDue(300, isBusy: true))
    #expect(!isDue(300, isBusy: true, after: 59))
    #expect(isDue(300, isBusy: true, after: 60))
    #expect(isDue(300, after: 61))
    // What could not be given back is not tried again at once, but some time later.
    upkeep.gaveBack(memory(held: 100))
    #expect(!isDue(110, after: 70))
    #expect((0..<100).contains { _ in isDue(110, after: 80) })
  }

  @Test func aProcessKnowsItsMemory() {
    let block = UnsafeMutableRawPointer.allocate(byteCount: 32 << 20, alignment: 16)
    defer { block.deallocate() }
    block.initializeMemory(as: UInt8.self, repeating: 1, count: 32 << 20)
    let memory = ProcessMemory.now()
    #expect(memory.used >= 32 << 20)
    #expect(memory.anonymous >= 32 << 20)
    #expect(memory.resident > memory.anonymous)
  }
}
