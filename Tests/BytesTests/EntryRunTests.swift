import Bytes
import TestSupport
import Testing

@Suite(.oneCore) struct EntryRunTests {
  private var run: EntryRun {
    var bodies = ByteBuffer(string: "..one-three")
    bodies.moveReaderIndex(forwardBy: 2)
    var run = EntryRun(bodies: bodies, entries: 0, headBytes: 0)
    for (head, body) in [("a", 0..<3), ("bb", 3..<3), ("", 4..<9)] { run.append(body: body) { $0.writeString(head) } }
    return run
  }

  private func texts(_ run: EntryRun) -> [String] {
    let texts = (0..<run.count).map { String(buffer: run.head(at: $0)) + "|" + String(buffer: run.body(at: $0)) }
    #expect(run.byteCount == texts.joined().count - run.count)
    return texts
  }

  @Test func aPartGetsAnotherHeadAndTheWholeKeepsItsOwn() {
    let whole = run
    var part = whole[1..<3]
    part.replaceFirstHead(with: ByteBuffer(string: "named"))
    #expect(texts(part) == ["named|", "|three"])
    #expect(texts(part[1..<2]) == ["|three"] && texts(part[0..<0]) == [])
    #expect(texts(whole) == ["a|one", "bb|", "|three"])
  }

  @Test func prefixesSeeTheirEntriesAndAreJoinedWithThem() {
    var run = run.prefixed(by: 1) { front, head, body in front[0] = UInt8(48 + head.count + body.count) }
    #expect(texts(run) == ["4a|one", "2bb|", "5|three"])
    run = run[1..<3]
    run.join()
    #expect(texts(run) == ["|2bb", "|5three"])
  }
}
