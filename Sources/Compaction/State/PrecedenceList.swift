/// The precedence of numbered messages. A series of messages with the same precedence takes one element.
struct PrecedenceList: Sendable {
  private var series: [(first: UInt32, precedence: Precedence)] = []
  /// Whether one of the messages can lose against an earlier one.
  private(set) var canLose: Bool = false

  var count: Int { series.count }

  /// Numbers must rise.
  mutating func append(_ precedence: Precedence, of number: UInt32) {
    guard series.last?.precedence != precedence else { return }
    series.append((number, precedence))
    canLose = canLose || precedence.canLose
  }

  /// The number must have been appended.
  subscript(number: UInt32) -> Precedence {
    var (low, high): (Int, Int) = (0, series.count - 1)
    while low < high {
      let middle: Int = (low + high + 1) / 2
      if series[middle].first <= number { low = middle } else { high = middle - 1 }
    }
    return series[low].precedence
  }
}
