/// A value for each of a pass's numbered messages. A series of messages with the same value takes one element.
struct NumberedValues<Value: Equatable & Sendable>: Sendable {
  private var series: [(first: UInt32, value: Value)] = []

  var count: Int { series.count }

  /// Numbers must rise.
  mutating func append(_ value: Value, of number: UInt32) {
    if series.last?.value != value { series.append((number, value)) }
  }

  /// The number must have been appended.
  subscript(number: UInt32) -> Value {
    var (low, high): (Int, Int) = (0, series.count - 1)
    while low < high {
      let middle: Int = (low + high + 1) / 2
      if series[middle].first <= number { low = middle } else { high = middle - 1 }
    }
    return series[low].value
  }
}
