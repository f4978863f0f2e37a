import Catalog
import TestSupport
import Testing
import Topics

@testable import Broker

@Suite(.oneCore) struct TopicPatternTests {
  private func pattern(_ text: String) throws -> TopicPattern {
    try TopicPattern(text, BrokerConfiguration(clusterName: "eu"))
  }

  @Test(arguments: [
    ("persistent://public/default/a-.*", "a-1", "b-a-1"), ("^non-persistent://public/default/a$", "a", "ab"),
    (".*/a", "a-partition-3", "a-partition-x"), (".*", "__mine", "__change_events"),
    (#"\Qpersistent://public/default/a.|b\E+"#, "a.|bb", "ax|b"), (".*/[a-c_-]{2,3}", "a-_", "abca"),
    (".*/.", "😀", "e\u{301}"),
    (#"public/default/(orders|payments|shipments)\.[a-z0-9-]+\.v\d+.*"#, "orders.eu-1.v2", "orders..v2"),
  ])
  func matchesWholeNames(text: String, match: String, other: String) throws {
    #expect(try pattern(text).matches(TopicName(match)))
    #expect(try !pattern(text).matches(TopicName(other)))
  }

  @Test(arguments: [
    "(?!a).*", "(?i)a", #"(a)\1"#, "a*+", "[a&&b]", "[[:alpha:]]", "[b-a]", "[a", "(a", "a)", "a{2,1}", "a^b", "\\",
    "x://a",
    ".*a.{40}", "(((){999}){999}){999}", String(repeating: "(", count: 200), String(repeating: "a", count: 257),
  ])
  func leavesOtherPatternsToTheClient(text: String) {
    #expect(throws: UnsupportedPattern.self) { try pattern(text) }
  }

  @Test func neverBacktracks() throws {
    #expect(try !pattern(".*/(a+)+(a|aa)*b").matches(TopicName(String(repeating: "a", count: 1024))))
  }

  @Test func agreesWithAnotherEngine() throws {
    var random = SeededGenerator(seed: 36)
    func pick(_ options: [String]) -> String { options.randomElement(using: &random) ?? "" }
    func expression(_ depth: Int) -> String {
      (0..<Int.random(in: 1...2, using: &random)).map { _ in
        let atom =
          depth > 0 && Bool.random(using: &random)
          ? "(?:\(expression(depth - 1))|\(expression(depth - 1)))"
          : pick(["a", "b", ".", "\\d", "\\W", "[^a]", "[a-b1]", "\\."])
        return atom + pick(["", "", "*", "+", "?", "{2}", "{1,2}", "{2,}", "+?"])
      }.joined()
    }
    var matches = 0
    for _ in 0..<150 {
      let text = expression(1)
      guard let ours = try? PatternAutomaton(text) else { continue }
      let theirs = try Regex(text)
      for length in 0..<24 {
        let name = (0..<length / 4).map { _ in pick(["a", "b", "1", "."]) }.joined()
        #expect(ours.matches(name) == (name.wholeMatch(of: theirs) != nil), "\(text) on \(name)")
        if ours.matches(name) { matches += 1 }
      }
    }
    #expect(matches > 300)
    let symbols = #"aQE1d()[]{}\^$.*+?|-,&"#.map(String.init)
    let accepted = (0..<3000).count { _ in (try? PatternAutomaton((0..<6).map { _ in pick(symbols) }.joined())) != nil }
    #expect((100..<2900).contains(accepted))
  }

  @Test func aListReportsItsNetChanges() {
    var list = TopicList(["b", "a"])
    for (name, exists) in [("a", true), ("b", false), ("b", true), ("c", true), ("c", false), ("d", false)] {
      list.set(name, exists: exists)
    }
    #expect(list.takeChange() == TopicList.Change(deleted: ["b"], added: ["b"]))
    list.replace(with: TopicList(["b", "\u{ff21}", "😀"]))
    #expect(list.names == ["b", "😀", "\u{ff21}"])
    #expect(list.takeChange() == TopicList.Change(deleted: ["a"], added: ["\u{ff21}", "😀"]))
    #expect(list.takeChange() == nil)
    #expect(TopicList([]).hash == "00000000" && TopicList(["123456789"]).hash == "839206e3")
  }
}
