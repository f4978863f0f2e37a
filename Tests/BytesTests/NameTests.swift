import TestSupport
import Testing

@testable import Bytes

@Suite(.oneCore) struct NameTests {
  /// Pairs that `String` takes for equal.
  static let spellings = [("caf\u{e9}", "cafe\u{301}"), ("\u{212b}", "\u{c5}"), ("\u{ac00}", "\u{1100}\u{1161}")]

  @Test(arguments: spellings) func equivalentSpellingsAreDifferentNames(a: String, b: String) {
    #expect(a == b && Name(a) != Name(b) && Name(a) == Name(a))
    #expect((Name(a) < Name(b)) != (Name(b) < Name(a)))
    #expect(Set([Name(a), Name(b), Name(a)]).count == 2)
    var map: NameMap<Int> = [a: 1, b: 2]
    #expect(map[a] == 1 && map[b] == 2 && map.count == 2)
    map[b, default: 0] += 5
    map[a] = nil
    #expect(map[a] == nil && map[b] == 7 && map.keys == [b])
    var larger = map.mapValues { $0 + 1 }
    #expect(larger.removeValue(forKey: b) == 8 && larger.isEmpty)
  }

  /// Random names of few letters meet often; a dictionary of bytes is the model.
  @Test func aNameMapIsADictionaryOfBytes() {
    var chance = SeededGenerator(seed: 11)
    var map: NameMap<Int> = [:]
    var model: [[UInt8]: Int] = [:]
    let letters = ["e", "\u{301}", "\u{e9}", "a", "\r", "\n", ""]
    for step in 0..<2_000 {
      let name = (0..<3).map { _ in letters.randomElement(using: &chance)! }.joined()
      if step % 3 == 0 {
        map[name] = nil
        model[Array(name.utf8)] = nil
      } else {
        map[name] = step
        model[Array(name.utf8)] = step
      }
      #expect(map[name] == model[Array(name.utf8)])
    }
    #expect(map.count == model.count && !map.isEmpty)
    for (name, value) in map { #expect(model[Array(name.utf8)] == value) }
    #expect(map.values.sorted() == model.values.sorted())
  }
}
