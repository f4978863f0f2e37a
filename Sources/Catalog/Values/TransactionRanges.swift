/// A set of transaction IDs. It is coded as one text of ranges such as `1:700+2`, which stands for 1:700 to 1:702.
package struct TransactionRanges: Codable, Hashable, Sendable {
  package typealias ID = (coordinator: UInt64, number: UInt64)

  private struct Run: Hashable, Sendable {
    let coordinator: UInt64
    let first: UInt64
    var following: UInt32

    var last: UInt64 { first + UInt64(following) }
  }

  /// Two such sets fit into a namespace's record.
  private static let maximumRuns: Int = 16_000
  private static let maximumCount: Int = 4_000_000

  private var runs: [Run] = []

  /// - Parameter ids: ascending.
  package init(ascending ids: [ID] = []) {
    for id in ids {
      if let run: Run = runs.last, (run.coordinator, run.last &+ 1) == id {
        runs[runs.count - 1].following += 1
      } else {
        runs.append(Run(coordinator: id.coordinator, first: id.number, following: 0))
      }
    }
  }

  package var isEmpty: Bool { runs.isEmpty }
  /// Whether it is small enough to be decoded.
  package var fits: Bool {
    runs.count <= Self.maximumRuns && runs.reduce(0) { $0 + Int($1.following) + 1 } <= Self.maximumCount
  }
  package var all: [ID] { runs.flatMap { run in (run.first...run.last).map { (run.coordinator, $0) } } }

  package func contains(coordinator: UInt64, number: UInt64) -> Bool {
    var (low, high): (Int, Int) = (0, runs.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if (runs[middle].coordinator, runs[middle].last) < (coordinator, number) {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low < runs.count && runs[low].coordinator == coordinator && runs[low].first <= number
  }

  package init(from decoder: any Decoder) throws {
    let container: any SingleValueDecodingContainer = try decoder.singleValueContainer()
    let invalid: DecodingError = .dataCorruptedError(
      in: container,
      debugDescription: "expected at most \(Self.maximumRuns) ascending ranges of transactions, such as 1:700+2")
    for text in try container.decode(String.self).split(separator: ",") {
      let fields: [Substring] = text.split(omittingEmptySubsequences: false) { $0 == ":" || $0 == "+" }
      guard fields.count == 3, let coordinator = UInt64(fields[0]), let first = UInt64(fields[1]), first >> 63 == 0,
        let following = UInt32(fields[2]), runs.last.map({ ($0.coordinator, $0.last) < (coordinator, first) }) != false
      else { throw invalid }
      runs.append(Run(coordinator: coordinator, first: first, following: following))
    }
    guard fits else { throw invalid }
  }

  package func encode(to encoder: any Encoder) throws {
    var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
    try container.encode(runs.map { "\($0.coordinator):\($0.first)+\($0.following)" }.joined(separator: ","))
  }
}
