import Queues

/// The bits of one ledger.
struct LedgerBits: Sendable {
  static let chunkBits: Int64 = 4096
  static let chunkWords = 64

  /// 4096 bits; `words` is empty when all are set.
  struct Chunk: Sendable {
    var words: [UInt64]
    var count: Int

    func word(_ index: Int) -> UInt64 { words.isEmpty ? .max : words[index] }
  }

  let ledgerID: Int64
  /// The number of the first chunk in `chunks`.
  private(set) var base: Int64 = 0
  private var chunks: Deque<Chunk?> = []
  private(set) var count: Int64 = 0

  init(ledgerID: Int64) {
    self.ledgerID = ledgerID
  }

  /// The end of the bits that can be set.
  var endEntry: Int64 { (base + Int64(chunks.count)) * Self.chunkBits }

  /// The 64 bits from `word * 64` on.
  private func word(_ word: Int64) -> UInt64 {
    let index = word / Int64(Self.chunkWords) - base
    guard index >= 0, index < Int64(chunks.count), let chunk = chunks[Int(index)] else { return 0 }
    return chunk.word(Int(word % Int64(Self.chunkWords)))
  }

  func contains(_ entry: Int64) -> Bool {
    entry >= 0 && word(entry / 64) >> UInt64(entry % 64) & 1 == 1
  }

  /// Sets the bits `first...last`; returns how many were clear.
  mutating func set(_ first: Int64, _ last: Int64) -> Int64 {
    if chunks.isEmpty { base = first / Self.chunkBits }
    while first / Self.chunkBits < base {
      chunks.prepend(nil)
      base -= 1
    }
    while last / Self.chunkBits >= base + Int64(chunks.count) { chunks.append(nil) }
    var added: Int64 = 0
    var entry = first
    while entry <= last {
      let chunkNumber = entry / Self.chunkBits
      let end = min(last, (chunkNumber + 1) * Self.chunkBits - 1)
      added += Self.set(
        Int(entry % Self.chunkBits), Int(end % Self.chunkBits), in: &chunks[Int(chunkNumber - base)])
      entry = end + 1
    }
    count += added
    return added
  }

  /// Sets bits of one chunk; returns how many were clear.
  static func set(_ first: Int, _ last: Int, in slot: inout Chunk?) -> Int64 {
    var chunk = slot ?? Chunk(words: [UInt64](repeating: 0, count: chunkWords), count: 0)
    slot = nil
    defer { slot = chunk }
    guard !chunk.words.isEmpty else { return 0 }
    let before = chunk.count
    for word in first / 64...last / 64 {
      let mask = bits(from: word * 64 < first ? first % 64 : 0, through: word * 64 + 63 > last ? last % 64 : 63)
      chunk.count += (mask & ~chunk.words[word]).nonzeroBitCount
      chunk.words[word] |= mask
    }
    let added = chunk.count - before
    if chunk.count == Int(chunkBits) { chunk.words = [] }
    return Int64(added)
  }

  private static func bits(from: Int, through: Int) -> UInt64 {
    (UInt64.max << UInt64(from)) & (UInt64.max >> UInt64(63 - through))
  }

  /// Clears the bits up to `last`; returns how many were set.
  mutating func remove(through last: Int64) -> Int64 {
    guard last >= 0 else { return 0 }
    var removed: Int64 = 0
    while let chunk = chunks.first, base < last / Self.chunkBits || last == .max {
      removed += Int64(chunk?.count ?? 0)
      chunks.removeFirst()
      base += 1
    }
    if base == last / Self.chunkBits, let slot = chunks.first, var chunk = slot {
      if chunk.words.isEmpty { chunk.words = [UInt64](repeating: .max, count: Self.chunkWords) }
      let end = Int(last % Self.chunkBits)
      for word in 0...end / 64 {
        let mask = Self.bits(from: 0, through: word * 64 + 63 > end ? end % 64 : 63)
        let gone = (chunk.words[word] & mask).nonzeroBitCount
        chunk.words[word] &= ~mask
        chunk.count -= gone
        removed += Int64(gone)
      }
      chunks[0] = chunk.count == 0 ? nil : chunk
    }
    count -= removed
    return removed
  }

  /// The first set bit from `entry` on.
  func firstSet(from entry: Int64) -> Int64? {
    var entry = max(entry, base * Self.chunkBits)
    while entry < endEntry {
      if chunks[Int(entry / Self.chunkBits - base)] == nil {
        entry = (entry / Self.chunkBits + 1) * Self.chunkBits
        continue
      }
      let bits = word(entry / 64) >> UInt64(entry % 64)
      if bits != 0 { return entry + Int64(bits.trailingZeroBitCount) }
      entry = (entry / 64 + 1) * 64
    }
    return nil
  }

  /// The first clear bit from `entry` on.
  func firstClear(from entry: Int64) -> Int64 {
    var entry = entry
    while entry < endEntry {
      if let chunk = chunks[Int(entry / Self.chunkBits - base)], chunk.words.isEmpty {
        entry = (entry / Self.chunkBits + 1) * Self.chunkBits
        continue
      }
      let bits = ~word(entry / 64) >> UInt64(entry % 64)
      if bits != 0 { return entry + Int64(bits.trailingZeroBitCount) }
      entry = (entry / 64 + 1) * 64
    }
    return entry
  }

  /// How many ranges start at a bit of `first...last`.
  func startCount(_ first: Int64, _ last: Int64) -> Int {
    let low = max(first, base * Self.chunkBits)
    let high = min(last, endEntry - 1)
    guard low <= high else { return 0 }
    var starts = 0
    for index in low / 64...high / 64 {
      let bits = word(index)
      guard bits != 0 else { continue }
      let carry = index > 0 ? word(index - 1) >> 63 : 0
      let mask = Self.bits(
        from: index == low / 64 ? Int(low % 64) : 0, through: index == high / 64 ? Int(high % 64) : 63)
      starts += (bits & ~(bits << 1 | carry) & mask).nonzeroBitCount
    }
    return starts
  }

  /// The entry after the last set bit; 0 if there is none.
  var endOfSet: Int64 {
    let last: Int64? = (base * Int64(Self.chunkWords)..<endEntry / 64).last { word($0) != 0 }
    return last.map { $0 * 64 + 64 - Int64(word($0).leadingZeroBitCount) } ?? 0
  }

  /// How many bits are set from `entry` on.
  func count(from entry: Int64) -> Int64 {
    guard entry > base * Self.chunkBits else { return count }
    guard entry < endEntry else { return 0 }
    let nextChunk: Int64 = entry / Self.chunkBits + 1
    var sum: Int = (word(entry / 64) >> UInt64(entry % 64)).nonzeroBitCount
    for index in entry / 64 + 1..<nextChunk * Int64(Self.chunkWords) { sum += word(index).nonzeroBitCount }
    return Int64(chunks.dropFirst(Int(nextChunk - base)).reduce(sum) { $0 + ($1?.count ?? 0) })
  }

  func count(alsoIn other: LedgerBits) -> Int64 {
    var sum: Int = 0
    for number in stride(from: max(base, other.base), to: min(endEntry, other.endEntry) / Self.chunkBits, by: 1) {
      guard let own = chunks[Int(number - base)], let theirs = other.chunks[Int(number - other.base)] else { continue }
      for index in 0..<Self.chunkWords { sum += (own.word(index) & theirs.word(index)).nonzeroBitCount }
    }
    return Int64(sum)
  }

  // MARK: Saving

  /// The last chunks, as many as make about `maxBytes`.
  func encodeLast(maxBytes: Int) -> (firstChunk: Int64, bytes: [UInt8]) {
    var (parts, size): ([[UInt8]], Int) = ([], 0)
    for chunk in chunks.reversed() {
      guard size < maxBytes else { break }
      var writer: ChunkWriter = ChunkWriter()
      writer.append(chunk)
      parts.append(writer.finish())
      size += writer.count
    }
    return (base + Int64(chunks.count - parts.count), parts.reversed().flatMap { $0 })
  }

  /// The bits in few bytes, up to a chunk with which they would make more than so many ranges or bytes.
  func encode(maxRanges: Int, maxBytes: Int) -> (bytes: [UInt8], entries: Int64, ranges: Int) {
    var writer = ChunkWriter()
    var (entries, ranges) = (Int64(0), 0)
    for (index, chunk) in chunks.enumerated() {
      let first = (base + Int64(index)) * Self.chunkBits
      let starts = chunk == nil ? 0 : startCount(first, first + Self.chunkBits - 1)
      guard ranges + starts <= maxRanges, writer.count < maxBytes else { break }
      writer.append(chunk)
      entries += Int64(chunk?.count ?? 0)
      ranges += starts
    }
    return (writer.finish(), entries, ranges)
  }

  /// What ``encode(maxRanges:maxBytes:)`` wrote, of a ledger that holds `entries`.
  init(ledgerID: Int64, firstChunk: Int64, decoding bytes: [UInt8], entries: Int64) {
    self.init(ledgerID: ledgerID)
    guard entries > 0, (0...(entries - 1) / Self.chunkBits).contains(firstChunk) else { return }
    base = firstChunk
    var reader = ChunkReader(bytes)
    let end = (entries - 1) / Self.chunkBits
    while base + Int64(chunks.count) <= end, let chunk = reader.next() {
      chunks.append(chunk)
      count += Int64(chunk?.count ?? 0)
    }
    // What a ledger has lost is not acknowledged in it.
    guard endEntry > entries, let slot = chunks.last, var last = slot else { return }
    if last.words.isEmpty { last.words = [UInt64](repeating: .max, count: Self.chunkWords) }
    let kept = Int(entries - (endEntry - Self.chunkBits))
    for word in kept / 64..<Self.chunkWords {
      last.words[word] &= word == kept / 64 ? (1 << UInt64(kept % 64)) - 1 : 0
    }
    let left = last.words.reduce(0) { $0 + $1.nonzeroBitCount }
    count -= Int64(last.count - left)
    last.count = left
    chunks[chunks.count - 1] = left == 0 ? nil : last
  }
}
