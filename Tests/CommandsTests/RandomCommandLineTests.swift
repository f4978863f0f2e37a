import TestSupport
import Testing

@testable import Commands

/// Command lines that a seeded generator writes out of known values: the parser has to find these values again, and
/// must take any other words without a crash.
@Suite(.oneCore) struct RandomCommandLineTests {
  private struct Generator: RandomNumberGenerator {
    var state: UInt64
    mutating func next() -> UInt64 {
      state &+= 0x9e37_79b9_7f4a_7c15
      var mixed = state
      mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
      mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
      return mixed ^ (mixed >> 31)
    }
  }

  private static let texts = ["a", "x=y", "-", "1", "two words", "é", "a--b", "http://h:1/p?q=1"]

  @Test(arguments: 0..<20) func findsWhatWasWritten(seed: UInt64) throws {
    var random = Generator(state: seed)
    for _ in 0..<50 {
      var options: [[String]] = []
      func add(_ names: [String], _ value: String, dashes: Bool = false) {
        let name = names.randomElement(using: &random) ?? ""
        let mustAttach = value.hasPrefix("-") && value != "-" && !dashes
        options.append(mustAttach || Bool.random(using: &random) ? ["\(name)=\(value)"] : [name, value])
      }
      let count = Int.random(in: 1...1000, using: &random)
      let limit = Int64.random(in: -5...5, using: &random)
      let mode = Tool.Mode.allCases.randomElement(using: &random) ?? .fast
      let url = Self.texts.randomElement(using: &random) ?? ""
      let force = Bool.random(using: &random)
      let progress = Bool.random(using: &random)
      let properties = (0..<Int.random(in: 1...3, using: &random)).map { _ in
        Self.texts.randomElement(using: &random) ?? ""
      }
      add(["-c", "--count"], "\(count)")
      add(["-lt", "--limitTime"], "\(limit)", dashes: true)
      add(["--mode"], mode.rawValue)
      add(["--url"], url)
      if force { options.append([["-f", "--force"].randomElement(using: &random) ?? ""]) }
      options.append([progress ? "--progress" : "--no-progress"])
      options.shuffle(using: &random)
      // Those of one list stay in their order.
      for property in properties { options.append(["-p", property]) }

      let places = (0..<Int.random(in: 2...4, using: &random)).map { _ in Self.texts.randomElement(using: &random) ?? ""
      }
      var line = options
      let behindDashes = Int.random(in: 0...places.count, using: &random)
      var at = 0
      for place in places.dropLast(behindDashes) {
        at = Int.random(in: at...line.count, using: &random)
        line.insert([place], at: at)
        at += 1
      }
      if behindDashes > 0 { line += [["--"]] + places.suffix(behindDashes).map { [$0] } }

      let words = ["copy"] + line.flatMap { $0 }
      let copy = try #require(try Tool.parseAsRoot(words) as? Tool.Copy, "\(words)")
      #expect(copy.count == count && copy.limit == limit && copy.mode == mode, "\(words)")
      #expect(copy.shared.url == url && copy.force == force && copy.progress == progress, "\(words)")
      #expect(copy.properties == properties, "\(words)")
      #expect([copy.source] + copy.targets == places, "\(words)")
    }
  }

  @Test(arguments: 0..<20) func accountsForEveryWord(seed: UInt64) {
    var random = Generator(state: seed)
    let pieces = ["-", "--", "=", "c", "f", "lt", "count", "force", "copy", "remotes", "1", "é", "", "no-", "help"]
    let definitions = Declarations(of: Tool.Copy()).arguments
    for _ in 0..<200 {
      let words = (0..<Int.random(in: 0...6, using: &random)).map { _ in
        (0..<Int.random(in: 0...3, using: &random)).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
      }
      let matches = ArgumentMatcher.match(words, to: definitions)
      if matches.failure == nil, !words.contains("--") {
        // The list of targets takes all that has no name, so nothing is left but unknown options.
        #expect(matches.unexpected.isEmpty, "\(words)")
        let values = matches.found.filter { if case .text = $0.given { true } else { false } }.count
        #expect(values <= words.count, "\(words)")
        #expect(matches.found.count + matches.unknown.count <= words.reduce(0) { $0 + max(1, $1.count) }, "\(words)")
        #expect(matches.found.isEmpty == matches.unknown.isEmpty || !words.isEmpty, "\(words)")
      }
      do {
        _ = try Tool.parseAsRoot(words)
      } catch {
        let isHelp = Tool.exitCode(for: error) == .success
        #expect(Tool.fullMessage(for: error).hasPrefix("Error: ") != isHelp, "\(words)")
      }
    }
  }
}
