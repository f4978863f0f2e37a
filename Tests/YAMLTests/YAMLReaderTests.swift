import TestSupport
@testable import YAML
import Testing

@Suite(.oneCore) struct YAMLReaderTests {
  /// A node in one line, with each value in quotes.
  private func text(_ node: YAMLNode) -> String {
    switch node.content {
    case .scalar(let text): "'\(text)'"
    case .sequence(let items): "[" + items.map(text).joined(separator: " ") + "]"
    case .mapping(let pairs): "{" + pairs.map { text($0.key) + ":" + text($0.value) }.joined(separator: " ") + "}"
    }
  }

  @Test(arguments: [
    ("a: 1\nb:\n  - x\n  - {c: 'it''s', d: \"two\\nlines\"}\n", "{'a':'1' 'b':['x' {'c':'it's' 'd':'two\nlines'}]}"),
    ("# comment\n---\n- é\n-\n- |\n  a\n  b\n- >\n  a\n  b\n", "['é' '' 'a\nb\n' 'a b\n']"),
    ("a: &here [1, 2]\nb: *here\n", "{'a':['1' '2'] 'b':['1' '2']}"),
    ("{\"json\": [true, null, 5.0]}", "{'json':['true' 'null' '5.0']}"),
    ("? [1]\n: 2", "{['1']:'2'}"),
    ("word", "'word'"),
  ])
  func readsDocuments(yaml: String, expected: String) throws {
    #expect(text(try #require(try YAMLReader.read(yaml))) == expected)
  }

  @Test(arguments: ["", "\n\n", "# nothing\n"])
  func nothingIsNoDocument(yaml: String) throws {
    #expect(try YAMLReader.read(yaml) == nil)
  }

  @Test func knowsWhereValuesBegin() throws {
    let root = try #require(try YAMLReader.read("\n\na:\n  é: [x,\n    y]\n"))
    #expect(root.line == 3 && root.column == 1)
    let inner = try #require(root.mapping?.first?.value)
    #expect(inner.line == 4 && inner.column == 3)
    let items = try #require(inner.mapping?.first?.value.sequence)
    #expect(items.map(\.line) == [4, 5] && items.map(\.column) == [7, 5])
  }

  @Test(arguments: [
    (
      "regions: [",
      "2:1: error: parser: while parsing a flow node in line 2, column 1 did not find expected node content"
    ),
    ("a: b: c", "1:5: error: scanner: mapping values are not allowed in this context"),
    ("a: 1\n\tb: 2", "2:1: error: scanner: while scanning a plain scalar in line 1, column 4 found a tab character"),
    ("a: *x", "1:4: error: composer: found undefined alias"),
    ("a: &x [*x]", "1:8: error: composer: found undefined alias"),
    ("a: 1\nb: 2\n a: 3", "3:3: error: scanner: mapping values are not allowed in this context"),
    ("a: 1\nb: 2\na: 3", "3:1: error: composer: found duplicate key 'a', first defined in line 1, column 1"),
    ("a: 1\n---\nb: 2", "2:1: error: composer: expected a single document in the stream in line 1, column 1 but found"),
    ("a:\n\tb: 2", "; line 2 is indented with a tab, but YAML allows only spaces"),
    ("a:\u{A0}1\nb: 2", "; line 1 contains `\\u{A0}`, which is invisible or looks like a space; retype the line"),
    ("```yaml\na: 1\n```", "; line 1 is a Markdown code fence; remove it"),
    ("a: \u{1}", "1:4: error: reader: control characters are not allowed"),
    (String(repeating: "[", count: 5000), "1:101: error: composer: nesting is deeper than 100 levels"),
  ])
  func saysWhatIsWrongAndWhere(yaml: String, message: String) {
    #expect { _ = try YAMLReader.read(yaml) } throws: { "\($0)".contains(message) }
  }

  @Test func whatIsNotSetIsNoText() throws {
    let root = try #require(try YAMLReader.read("- ~\n- null\n-\n- \"null\"\n- ''\n- nil\n"))
    #expect(root.sequence?.map(\.isNull) == [true, true, true, false, false, false])
  }

  @Test func textThatIsNotInUTF8IsRefusedButInComments() throws {
    #expect(try YAMLReader.read("a: 1 # K\u{FFFD}ln") != nil)
    #expect { _ = try YAMLReader.read("a: 1\nb: K\u{FFFD}ln") } throws: {
      "\($0)".contains("2:4: error: `K\u{FFFD}ln` contains invalid UTF-8")
    }
  }

  @Test func readsNumbers() {
    func node(_ text: String) -> YAMLNode { YAMLNode(content: .scalar(text), line: 1, column: 1) }
    let numbers: [(String, Int?)] = [
      ("0", 0), ("6650", 6650), ("-5", -5), ("+5", 5), ("10_000", 10_000), ("0x1f", 31), ("0b11", 3), ("0o17", 15),
      ("017", 15), ("", nil), ("5.0", nil), ("--5", nil), ("0x-5", nil), ("x", nil), ("99999999999999999999", nil),
    ]
    for (text, value) in numbers { #expect(node(text).int == value, "\(text)") }
  }

  /// Whatever a file holds, it is read or refused: pieces of YAML in any order do not crash the reader.
  @Test func noTextCrashesIt() {
    let pieces = [
      "a", ":", " ", "\n", "- ", "[", "]", "{", "}", ",", "&a ", "*a", "'", "\"", "|", ">", "#", "---\n", "\t", "? ",
      "é", "!", "%",
    ]
    var state: UInt64 = 42
    func random(_ count: Int) -> Int {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return Int(state >> 33) % count
    }
    var read = 0
    for _ in 0..<5000 {
      let yaml = (0..<random(12)).map { _ in pieces[random(pieces.count)] }.joined()
      do throws(YAMLError) {
        _ = try YAMLReader.read(yaml)
        read += 1
      } catch {
        #expect(error.description.contains(": error: "), "\(yaml)")
      }
    }
    #expect((500...4500).contains(read))
  }
}
