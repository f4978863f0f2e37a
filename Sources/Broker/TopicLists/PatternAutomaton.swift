/// A deterministic automaton for a regular expression. Matching takes one table lookup per character, and construction gives up
/// after a fixed amount of work, so no pattern can stall an event loop.
struct PatternAutomaton: Sendable {
  /// The first scalar of each run of scalars that the pattern does not distinguish, in order. Each run is a column of `table`.
  private let columns: [UInt32]
  /// The next state, by state and column; -1 if the text can no longer match.
  private var table: [Int32] = []
  private var isAccepting: [Bool] = []

  init(_ expression: String) throws(UnsupportedPattern) {
    var graph: Graph = Graph()
    let start: Int = try graph.add(PatternParser.parse(expression), before: Graph.end)
    columns = graph.boundaries.sorted()
    var states: [[Int]] = [try graph.reachable(from: [start])]
    var numbers: [[Int]: Int32] = [states[0]: 0, []: -1]
    while isAccepting.count < states.count {
      let state: [Int] = states[isAccepting.count]
      isAccepting.append(state.first == Graph.end)
      for scalar in columns {
        let next: [Int] = try graph.step(from: state, over: scalar)
        let number: Int32 = numbers[next] ?? Int32(states.count)
        if number == states.count {
          numbers[next] = number
          states.append(next)
        }
        table.append(number)
      }
    }
  }

  /// Whether the whole text matches.
  func matches(_ text: String) -> Bool {
    var state: Int = 0
    for scalar in text.unicodeScalars {
      var (low, high): (Int, Int) = (0, columns.count)
      while high - low > 1 {
        let middle: Int = (low + high) / 2
        if columns[middle] <= scalar.value { low = middle } else { high = middle }
      }
      state = Int(table[state * columns.count + low])
      if state < 0 { return false }
    }
    return isAccepting[state]
  }
}

/// The nondeterministic automaton, by Thompson's construction.
private struct Graph {
  private enum Vertex {
    case read([Range<UInt32>], next: Int)
    case fork([Int])
  }

  static let end: Int = 0

  private(set) var boundaries: Set<UInt32> = [0]
  private var vertices: [Vertex] = [.read([], next: Graph.end)]
  private var stepsLeft: Int = 60_000

  private mutating func spend(_ steps: Int) throws(UnsupportedPattern) {
    stepsLeft -= steps
    if stepsLeft < 0 { throw UnsupportedPattern(reason: "the pattern is too complex") }
  }

  private mutating func append(_ vertex: Vertex) -> Int {
    vertices.append(vertex)
    return vertices.count - 1
  }

  /// Returns the vertex from which a match of `node` leads to `next`.
  mutating func add(_ node: PatternNode, before next: Int) throws(UnsupportedPattern) -> Int {
    try spend(1)
    var start: Int = next
    switch node {
    case .oneOf(let ranges):
      try spend(ranges.count)
      for range in ranges { boundaries.formUnion([range.lowerBound, range.upperBound]) }
      start = append(.read(ranges, next: next))
    case .sequence(let parts):
      for part in parts.reversed() { start = try add(part, before: start) }
    case .choice(let branches):
      var starts: [Int] = []
      for branch in branches { starts.append(try add(branch, before: next)) }
      start = append(.fork(starts))
    case .repeated(let part, let least, let most):
      if let most {
        for _ in least..<most { start = append(.fork([try add(part, before: start), next])) }
      } else {
        start = append(.fork([]))
        let body: Int = try add(part, before: start)
        vertices[start] = .fork([body, next])
      }
      for _ in 0..<least { start = try add(part, before: start) }
    }
    return start
  }

  mutating func step(from state: [Int], over scalar: UInt32) throws(UnsupportedPattern) -> [Int] {
    var targets: [Int] = []
    for index in state {
      guard case .read(let ranges, let next) = vertices[index] else { continue }
      try spend(max(1, ranges.count))
      if ranges.contains(where: { $0.contains(scalar) }) { targets.append(next) }
    }
    return try reachable(from: targets)
  }

  /// The reading vertices that forks lead to, in order.
  mutating func reachable(from starts: [Int]) throws(UnsupportedPattern) -> [Int] {
    var (pending, seen, found): ([Int], Set<Int>, [Int]) = (starts, [], [])
    while let index: Int = pending.popLast() {
      try spend(1)
      guard seen.insert(index).inserted else { continue }
      if case .fork(let targets) = vertices[index] { pending += targets } else { found.append(index) }
    }
    return found.sorted()
  }
}
