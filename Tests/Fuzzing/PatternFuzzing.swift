import Topics
@testable import Broker

/// The regular expressions of pattern subscriptions.
enum PatternFuzzing {
  /// For each start in a name, the set of places where a match ends, as bits.
  private typealias Ends = [UInt16]

  /// Lines of a pattern and of names.
  static func pattern(_ bytes: [UInt8]) throws {
    let lines = bytes.split(separator: 10, omittingEmptySubsequences: false).prefix(5).map {
      String(decoding: $0.prefix(256), as: UTF8.self)
    }
    let expression = try TopicPattern(lines[0], BrokerConfiguration(clusterName: "eu")).expression.text
    let (automaton, node) = try (PatternAutomaton(expression), PatternParser.parse(expression))
    for line in lines.dropFirst() {
      let scalars = Array(line.unicodeScalars.prefix(15))
      let name = String(String.UnicodeScalarView(scalars))
      let isMatch = ends(of: node, in: scalars)[0] >> scalars.count == 1
      precondition(automaton.matches(name) == isMatch, "the automaton disagrees with the pattern")
      guard !scalars.contains("\\") else { continue }
      let quoted = try PatternAutomaton("\\Q\(name)\\E")
      precondition(quoted.matches(name) && !quoted.matches(name + "a"), "quoted text is not literal")
    }
  }

  /// Matches by the definition of each operator, without an automaton.
  private static func ends(of node: PatternNode, in name: [Unicode.Scalar]) -> Ends {
    let empty: Ends = (0...name.count).map { 1 << $0 }
    switch node {
    case .oneOf(let ranges):
      let steps: Ends = name.enumerated().map { start, scalar in
        ranges.contains { $0.contains(scalar.value) } ? 2 << start : 0
      }
      return steps + [0]
    case .sequence(let parts): return parts.reduce(empty) { joined($0, ends(of: $1, in: name)) }
    case .choice(let branches): return branches.reduce(empty.map { _ in 0 }) { either($0, ends(of: $1, in: name)) }
    case .repeated(let part, let least, let most):
      let once = ends(of: part, in: name)
      // More repetitions than characters change nothing.
      let limit = name.count + 1
      let required = (0..<min(least, limit)).reduce(empty) { sum, _ in joined(sum, once) }
      let optional = min(most.map { $0 - least } ?? limit, limit)
      return (0..<optional).reduce(required) { sum, _ in either(sum, joined(sum, once)) }
    }
  }

  private static func either(_ first: Ends, _ second: Ends) -> Ends { zip(first, second).map { $0 | $1 } }

  private static func joined(_ first: Ends, _ second: Ends) -> Ends {
    first.map { middles in
      var (rest, result): (UInt16, UInt16) = (middles, 0)
      while rest != 0 {
        result |= second[rest.trailingZeroBitCount]
        rest &= rest - 1
      }
      return result
    }
  }
}
