import TestSupport
import Testing

@testable import Bytes

@Suite(.oneCore) struct BufferListTests {
  private struct Numbered: LabelledBuffer, Equatable {
    let label: Int
    let buffer: ByteBuffer
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>) func behavesAsAnArrayDoes(seed: UInt64) {
    var chance = SeededGenerator(seed: seed)
    func range(in count: Int) -> Range<Int> {
      let start = Int.random(in: 0...count, using: &chance)
      return start..<Int.random(in: start...count, using: &chance)
    }
    var pairs = [(list: BufferList<Numbered>, model: [Numbered])](repeating: ([], []), count: 3)
    var source = ByteBuffer()
    for step in 0..<400 {
      let (to, from) = (Int.random(in: 0..<3, using: &chance), pairs[Int.random(in: 0..<3, using: &chance)])
      switch Int.random(in: 0..<10, using: &chance) {
      case 0:
        source = ByteBuffer(bytes: (0..<40).map { _ in UInt8.random(in: 0...255, using: &chance) }).subslice(3..<40)
        source.moveReaderIndex(forwardBy: 2)
      case 1 where source.readableBytes > 0: source.setInteger(UInt8(step % 256), at: source.readerIndex)
      case 2:
        let part = range(in: from.model.count)
        pairs[to] = (from.list.part(part), Array(from.model[part]))
      case 3 where from.model.count < 50:
        pairs[to].list.append(contentsOf: from.list)
        pairs[to].model += from.model
      case 4:
        pairs[to] = (from.list.relabelled { -$0 }, from.model.map { Numbered(label: -$0.label, buffer: $0.buffer) })
      case 5 where !from.model.isEmpty:
        let index = Int.random(in: from.model.indices, using: &chance)
        let whole = from.model[index].buffer
        let skipped = Int.random(in: 0...whole.readableBytes, using: &chance)
        pairs[to].list.append(step, bytesAt: index, of: from.list, skipping: skipped)
        pairs[to].model.append(Numbered(label: step, buffer: whole.subslice(skipped..<whole.readableBytes)))
      default:
        let part = range(in: source.readableBytes)
        pairs[to].list.append(step, part, of: source)
        // A copy: the list alone must keep the memory, and keep the source from writing to it.
        pairs[to].model.append(
          Numbered(label: step, buffer: ByteBuffer(bytes: source.subslice(part).readableBytesView)))
      }
      for (list, model) in pairs {
        #expect(Array(list) == model && list.indices.map(list.label) == model.map(\.label))
        #expect(list.indices.map { list.withBytes(at: $0) { Array($0) } } == model.map { Array(buffer: $0.buffer) })
        #expect(list.byteCount == model.reduce(0) { $0 + $1.buffer.readableBytes })
      }
    }
  }

  @Test func neighboursShareOneReference() {
    let block = ByteBuffer(repeating: 7, count: 1000)
    var list = BufferList<ByteBuffer>()
    for start in 0..<1000 { list.append((), start..<start + 1, of: block) }
    #expect(list.count == 1000 && list.owners.count == 1)
  }

  @Test func oneThatIsCutAndGrowsLetsGoOfWhatWasCut() {
    var list: BufferList = [ByteBuffer(string: "first")]
    weak let first = list.owners.first
    for _ in 0..<100 {
      list.append(ByteBuffer(string: "next"))
      list = list.part(1..<2)
    }
    #expect(first == nil && list.owners.count == 2)
    #expect(list.part(1..<1).owners.isEmpty)
  }
}
