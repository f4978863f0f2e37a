import Bytes
import TestSupport
import Testing

@Suite(.oneCore) struct RareTests {
  private struct Owner {
    @Rare var text: (first: String, second: String)?
  }

  @Test func takesOneWord() { #expect(MemoryLayout<Owner>.size == MemoryLayout<Int>.size) }

  @Test func aCopyKeepsWhatItHad() {
    var owner = Owner()
    #expect(owner.text == nil)
    owner.text = ("a", "b")
    let copy = owner
    owner.text?.second = "c"
    #expect(owner.text?.second == "c" && copy.text?.second == "b")
    owner.text = nil
    #expect(owner.text == nil && copy.text?.first == "a")
  }
}
