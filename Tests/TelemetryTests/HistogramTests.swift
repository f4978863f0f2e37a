import TestSupport
import Testing

@testable import Telemetry

@Suite("Histograms of exact digits", .oneCore)
struct HistogramTests {
  private typealias Values = Histogram<UInt64>

  private func empty() -> Values {
    Values(lowestDiscernibleValue: 1, highestTrackableValue: 600_000_000, numberOfSignificantValueDigits: .three)
  }

  @Test("Small values are exact")
  func small() {
    var histogram = empty()
    for value in 1...2000 as ClosedRange<UInt64> { histogram.record(value) }
    #expect(histogram.totalCount == 2000)
    #expect(histogram.valueAtPercentile(0) == 1)
    #expect(histogram.valueAtPercentile(50) == 1000)
    #expect(histogram.valueAtPercentile(99.9) == 1998)
    #expect(histogram.valueAtPercentile(100) == 2000)
    #expect(histogram.maxRecorded == 2000)
    #expect(abs(histogram.mean - 1000.5) < 0.001)
  }

  @Test("Of any value, three digits are kept", arguments: 0..<29)
  func precision(bits: Int) {
    for value in [1 << bits, 3 << bits / 2, (2 << bits) - 1] as [UInt64] {
      var histogram = empty()
      histogram.record(value)
      for found in [histogram.valueAtPercentile(50), histogram.maxRecorded] {
        #expect(found >= value && found - value <= value / 1000, "\(value) is \(found)")
      }
      #expect(abs(histogram.mean - Double(value)) <= Double(value) / 1000)
    }
  }

  @Test("Percentiles of many values are those of the sorted list")
  func percentiles() {
    var histogram = empty()
    let values = (1...5000 as ClosedRange<UInt64>).map { $0 &* 2_654_435_761 % (2 << ($0 % 29)) }.sorted()
    for value in values { histogram.record(value) }
    for percentile in [1.0, 10, 50, 90, 95, 99, 99.9, 100] {
      let index = Int((percentile / 100 * Double(values.count)).nextDown.rounded(.up)) - 1
      let found = histogram.valueAtPercentile(percentile)
      #expect(found >= values[index] && found - values[index] <= values[index] / 1000)
    }
  }

  @Test("The sum of two has the values of both, also of another range")
  func sums() {
    var sum = empty()
    var both = empty()
    for part in 0..<3 as Range<UInt64> {
      var histogram = empty()
      for value in 1...100 as ClosedRange<UInt64> {
        histogram.record(value * 1000 + part, count: part + 1)
        both.record(value * 1000 + part, count: part + 1)
      }
      sum.add(histogram)
    }
    #expect(sum == both)
    var small = Values(highestTrackableValue: 5000)
    small.add(sum)
    #expect(small.totalCount == sum.totalCount)
    #expect(small.maxRecorded == 5003)
  }

  @Test("What is beyond the range is left out, and nothing is in an empty one")
  func borders() {
    var histogram = empty()
    #expect(histogram.valueAtPercentile(50) == 0 && histogram.mean == 0 && histogram.maxRecorded == 0)
    let taken = [600_000_001, 600_000_000, 0].map { histogram.record($0) }
    #expect(taken == [false, true, true])
    #expect(histogram.totalCount == 2)
    var all = Values(highestTrackableValue: .max)
    all.record(.max)
    #expect(all.maxRecorded == .max)
  }
}
