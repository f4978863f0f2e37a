/// Some messages of a batch.
struct BatchPart: Hashable, Sendable {
  static let maximumSize: Int = 1 << 20

  /// Bit i is set if message i belongs to the part. There is a word for every 64 messages of the batch.
  private(set) var words: [Int64]
  /// The messages in the batch, or more if that is not known.
  private(set) var size: Int

  /// Words that are left out are zeros.
  init(_ bits: [Int64], size: Int? = nil) {
    self.size = min(size ?? 64 * bits.count, Self.maximumSize)
    words = (0..<(self.size + 63) / 64).map { [size = self.size] (index: Int) -> Int64 in
      let rest: Int = size - 64 * index
      return index < bits.count ? bits[index] & (rest >= 64 ? -1 : Int64(bitPattern: (1 << UInt64(rest)) - 1)) : 0
    }
  }

  /// The messages that a client's `ack_set` acknowledges: its clear bits.
  init(ackSet: [Int64], size: Int?) { self = BatchPart(ackSet, size: size).complement }

  var isEmpty: Bool { words.allSatisfy { $0 == 0 } }
  /// The other messages of the batch. Its words are the `ack_set` that acknowledges this part.
  var complement: BatchPart { BatchPart(words.map { ~$0 }, size: size) }

  func contains(_ index: Int) -> Bool { (0..<size).contains(index) && words[index / 64] >> (index % 64) & 1 == 1 }

  func overlaps(_ other: BatchPart) -> Bool { zip(words, other.words).contains { $0 & $1 != 0 } }

  func intersection(_ bits: [Int64]) -> BatchPart { BatchPart(zip(words, bits).map { $0 & $1 }, size: size) }

  func union(_ other: BatchPart) -> BatchPart {
    let common: Int = max(size, other.size)
    let (own, theirs): ([Int64], [Int64]) = (
      BatchPart(words, size: common).words, BatchPart(other.words, size: common).words
    )
    return BatchPart(zip(own, theirs).map { $0 | $1 }, size: common)
  }

  func subtracting(_ other: BatchPart) -> BatchPart {
    intersection(BatchPart(other.words, size: size).complement.words)
  }
}
