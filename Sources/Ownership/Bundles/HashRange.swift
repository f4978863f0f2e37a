import Catalog

/// The topics of a namespace whose names' hashes lie in a range. Written as Pulsar does: `0x00000000_0x40000000`.
package struct HashRange: Hashable, Codable, Sendable, CustomStringConvertible {
  package static let whole = HashRange(0, .max)

  package let lower: UInt32
  /// Behind the last hash.
  package let upper: UInt32

  package init(_ lower: UInt32, _ upper: UInt32) { (self.lower, self.upper) = (lower, upper) }

  package init(_ text: String) throws(PolicyError) {
    let bounds = text.split(separator: "_", omittingEmptySubsequences: false).map(Self.bound)
    guard bounds.count == 2, let lower = bounds[0], let upper = bounds[1], lower < upper else {
      throw PolicyError(
        .preconditionFailed, "Invalid bundle range \"\(text)\": expected two bounds like 0x00000000_0xffffffff")
    }
    self.init(lower, upper)
  }

  package var description: String { "\(Self.text(lower))_\(Self.text(upper))" }

  package func contains(_ hash: UInt32) -> Bool { lower <= hash && hash < upper }

  /// Whether every hash is in one of the ranges.
  package static func coverAll(_ ranges: [HashRange]) -> Bool {
    ranges.sorted { $0.lower < $1.lower }.reduce(UInt32(0)) { $1.lower <= $0 ? max($0, $1.upper) : $0 } == .max
  }

  static func bound(_ text: some StringProtocol) -> UInt32? {
    text.hasPrefix("0x") && text.utf8.count == 10 ? UInt32(text.dropFirst(2), radix: 16) : nil
  }

  static func text(_ bound: UInt32) -> String {
    let digits = String(bound, radix: 16)
    return "0x" + String(repeating: "0", count: 8 - digits.count) + digits
  }
}
