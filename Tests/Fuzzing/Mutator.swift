/// Makes a repeatable series of inputs, each a seed input with one or two changes.
public struct Mutator {
  /// The largest and smallest numbers, in the encodings that the parsers read.
  private static let extremes: [[UInt8]] = [
    [0x7f] + Array(repeating: 0xff, count: 7), [0x80] + Array(repeating: 0, count: 7), [0xff, 0xff, 0xff, 0xff],
    Array(repeating: 0xff, count: 8) + [0x7f], Array(repeating: 0x80, count: 9) + [1], Array("\(Int64.max)".utf8),
  ]

  private let seeds: [[UInt8]]
  private var state: UInt64

  /// `seeds` must not be empty.
  public init(seeds: [[UInt8]], seed: UInt64) { (self.seeds, state) = (seeds, seed) }

  /// The next input.
  public mutating func next() -> [UInt8] {
    var bytes = seeds[number(below: seeds.count)]
    for _ in 0...number(below: 2) {
      let start = number(below: bytes.count + 1)
      let other = seeds[number(below: seeds.count)]
      let piece = Array(other.dropFirst(number(below: other.count + 1)).prefix(1 + number(below: 12)))
      let extreme = Self.extremes[number(below: Self.extremes.count)]
      let changes: [(removed: Int, added: [UInt8])] = [
        (1, [UInt8(number(below: 256))]), (1, Array(piece.prefix(1))), (piece.count, []), (0, piece),
        (extreme.count, extreme), (1, extreme),
      ]
      let change = changes[number(below: changes.count)]
      bytes.replaceSubrange(start..<min(bytes.count, start + change.removed), with: change.added)
    }
    return bytes
  }

  private mutating func number(below limit: Int) -> Int {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return Int(state >> 33) % limit
  }
}
