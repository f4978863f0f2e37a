import Bytes
import CYaml
import Inputs

/// Reads a text with one YAML document into a ``YAMLNode``, by libyaml.
///
/// It knows anchors and aliases, refuses keys that a mapping has twice, and leaves what a plain value means to its
/// reader: `5` and `"5"` are the same.
package struct YAMLReader {
  /// Far more than a configuration has, and far less than a stack.
  private static let depthLimit = 100

  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private let bytes: [UInt8]
  /// False if U+FFFD can only come from an escape, which is no sign of a wrong encoding.
  private let hasUnreadableText: Bool
  private var anchors: [String: YAMLNode] = [:]
  private var depth = 0

  /// - Returns: `nil` if there is nothing but space and comments.
  /// - Throws: ``YAMLError``.
  package static func read(_ text: String) throws(YAMLError) -> YAMLNode? {
    let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    defer { parser.deallocate() }
    guard yaml_parser_initialize(parser) == 1 else { throw YAMLError(line: 1, column: 1, "out of memory") }
    defer { yaml_parser_delete(parser) }
    // The parser reads out of these bytes as it goes.
    let bytes = SurrogateEscapes.joined(inJSON: Array(text.utf8))
    var reader = YAMLReader(parser: parser, bytes: bytes)
    let result = bytes.withUnsafeBufferPointer { bytes -> Result<YAMLNode?, YAMLError> in
      yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
      yaml_parser_set_input_string(parser, bytes.baseAddress, bytes.count)
      return Result { () throws(YAMLError) in try reader.document() }
    }
    return try result.get()
  }

  private init(parser: UnsafeMutablePointer<yaml_parser_t>, bytes: [UInt8]) {
    self.parser = parser
    self.bytes = bytes
    hasUnreadableText = String(decoding: bytes, as: UTF8.self).unicodeScalars.contains("\u{FFFD}")
  }

  private mutating func document() throws(YAMLError) -> YAMLNode? {
    _ = try next()  // the stream begins
    guard case .documentStart(let place) = try next() else { return nil }
    let root = try node(try next())
    _ = try next()  // the document ends
    guard case .documentStart(let other) = try next() else { return root }
    throw YAMLError(
      line: other.line, column: other.column,
      "composer: expected a single document in the stream in line \(place.line), column \(place.column)"
        + " but found another document", kind: .secondDocument)
  }

  private mutating func node(_ event: Event) throws(YAMLError) -> YAMLNode {
    depth += 1
    defer { depth -= 1 }
    switch event {
    case .scalar(let text, let isPlain, let anchor, let place):
      return keep(.scalar(text), anchor, place, isPlain: isPlain)
    case .alias(let name, let place):
      guard let node = anchors[name] else {
        throw YAMLError(line: place.line, column: place.column, "composer: found undefined alias")
      }
      return node
    case .sequenceStart(let anchor, let place):
      try checkDepth(place)
      var items: [YAMLNode] = []
      while true {
        let event = try next()
        if case .end = event { return keep(.sequence(items), anchor, place) }
        items.append(try node(event))
      }
    case .mappingStart(let anchor, let place):
      try checkDepth(place)
      return keep(.mapping(try pairs()), anchor, place)
    case .documentStart(let place):
      throw YAMLError(line: place.line, column: place.column, "parser: unexpected start of a document")
    case .end:
      throw YAMLError(line: 1, column: 1, "parser: unexpected end of the document")
    }
  }

  private mutating func pairs() throws(YAMLError) -> [(key: YAMLNode, value: YAMLNode)] {
    var pairs: [(key: YAMLNode, value: YAMLNode)] = []
    var names: NameMap<YAMLNode> = [:]
    while true {
      let event = try next()
      if case .end = event { return pairs }
      let key = try node(event)
      if let name = key.string, let first = names.updateValue(key, forKey: name) {
        throw YAMLError(
          line: key.line, column: key.column,
          "composer: found duplicate key '\(name)', first defined in line \(first.line), column \(first.column)",
          kind: .duplicateKey)
      }
      pairs.append((key, try node(try next())))
    }
  }

  private mutating func keep(
    _ content: YAMLNode.Content, _ anchor: String?, _ place: Place, isPlain: Bool = false
  ) -> YAMLNode {
    let node = YAMLNode(content: content, line: place.line, column: place.column, isPlain: isPlain)
    if let anchor { anchors[anchor] = node }
    return node
  }

  private func checkDepth(_ place: Place) throws(YAMLError) {
    guard depth <= Self.depthLimit else {
      throw YAMLError(
        line: place.line, column: place.column, "composer: nesting is deeper than \(Self.depthLimit) levels")
    }
  }

  // MARK: - libyaml

  private struct Place {
    var line: Int
    var column: Int

    init(_ mark: yaml_mark_t) {
      line = Int(mark.line) + 1
      column = Int(mark.column) + 1
    }

    /// The place behind these bytes.
    init(behind bytes: ArraySlice<UInt8>) {
      let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      line = lines.count
      column = String(decoding: lines.last ?? [], as: UTF8.self).count + 1
    }
  }

  /// What libyaml reports, as far as it matters.
  private enum Event {
    case documentStart(Place)
    case scalar(String, isPlain: Bool, anchor: String?, Place)
    case alias(String, Place)
    case sequenceStart(anchor: String?, Place)
    case mappingStart(anchor: String?, Place)
    /// Of a sequence, a mapping, a document or the stream; the stream's begin, too.
    case end
  }

  private func next() throws(YAMLError) -> Event {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { throw failure() }
    defer { yaml_event_delete(&event) }
    let place = Place(event.start_mark)
    switch event.type {
    case YAML_DOCUMENT_START_EVENT: return .documentStart(place)
    case YAML_ALIAS_EVENT: return .alias(Self.text(event.data.alias.anchor) ?? "", place)
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
      do throws(InputError) {
        if hasUnreadableText { try TextFile.checkReadable(text) }
      } catch {
        throw YAMLError(line: place.line, column: place.column, error.problem)
      }
      return .scalar(
        text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE, anchor: Self.text(scalar.anchor), place)
    case YAML_SEQUENCE_START_EVENT:
      return .sequenceStart(anchor: Self.text(event.data.sequence_start.anchor), place)
    case YAML_MAPPING_START_EVENT:
      return .mappingStart(anchor: Self.text(event.data.mapping_start.anchor), place)
    default: return .end
    }
  }

  private static func text(_ characters: UnsafeMutablePointer<yaml_char_t>?) -> String? {
    characters.map { String(cString: $0) }
  }

  /// What is unusual there or in the line before, which may be what the parser did not expect.
  private func oddity(at number: Int) -> String {
    let text = String(decoding: bytes, as: UTF8.self)
    let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for number in [number, number - 1] where lines.indices.contains(number - 1) {
      if let oddity = YAMLLine.oddity(in: lines[number - 1]) { return "; line \(number) \(oddity)" }
    }
    return ""
  }

  private func failure() -> YAMLError {
    let state = parser.pointee
    let kind =
      switch state.error {
      case YAML_READER_ERROR: "reader"
      case YAML_SCANNER_ERROR: "scanner"
      case YAML_MEMORY_ERROR: "memory"
      default: "parser"
      }
    // The reader, which looks at bytes before anything else does, has no marks.
    let place =
      state.error == YAML_READER_ERROR
      ? Place(behind: bytes.prefix(state.problem_offset)) : Place(state.problem_mark)
    var problem = state.problem.map { String(cString: $0) } ?? "not readable"
    if let context = state.context {
      let from = Place(state.context_mark)
      problem = "\(String(cString: context)) in line \(from.line), column \(from.column) \(problem)"
    }
    return YAMLError(line: place.line, column: place.column, "\(kind): \(problem)\(oddity(at: place.line))")
  }
}

/// Why a text is no YAML document, and where.
package struct YAMLError: Error, Equatable, CustomStringConvertible {
  package enum Kind: Sendable { case syntax, duplicateKey, secondDocument }

  package let kind: Kind
  package let description: String

  init(line: Int, column: Int, _ problem: String, kind: Kind = .syntax) {
    self.kind = kind
    description = "\(line):\(column): error: \(problem)"
  }
}
