import EventLoops

/// Maps keys of any length to a number, in 16 bytes per slot.
///
/// Keys are not stored. They are told apart by 103 bits of a randomly keyed SipHash, so a producer cannot construct a
/// collision. The shards grow one at a time, so growth never needs a second copy of the table.
struct KeyTable: Sendable {
  /// Keys of different kinds never match.
  enum Kind: UInt8 {
    case messageKey
    case chunkedMessage
  }

  struct Digest: Hashable, Sendable {
    fileprivate let high: UInt64
    fileprivate let low: UInt32
    fileprivate let shard: Int
  }

  private struct Slot {
    /// 0 in a free slot.
    var high: UInt64 = 0
    var low: UInt32 = 0
    var value: UInt32 = 0
  }

  private struct Shard {
    var slots: [Slot] = []
    var count: Int = 0

    /// The key's slot, or the free one in which it belongs.
    @inline(__always)
    func index(high: UInt64, low: UInt32) -> Int {
      let mask: Int = slots.count - 1
      var index: Int = Int(low) & mask
      while slots[index].high != 0, slots[index].high != high || slots[index].low != low { index = (index + 1) & mask }
      return index
    }

    @_optimize(speed)
    mutating func set(_ slot: Slot) -> Bool {
      if count * 5 >= slots.count * 4 {
        let old: [Slot] = slots
        slots = Array(repeating: Slot(), count: max(8, old.count * 2))
        for slot in old where slot.high != 0 { slots[index(high: slot.high, low: slot.low)] = slot }
      }
      let index: Int = index(high: slot.high, low: slot.low)
      let isNew: Bool = slots[index].high == 0
      slots[index] = slot
      if isNew { count += 1 }
      return isNew
    }
  }

  private let salt: UInt64 = Chance.number(in: 0...UInt64.max)
  private var shards: [Shard] = Array(repeating: Shard(), count: 256)
  private(set) var count: Int = 0

  var byteCount: Int { shards.reduce(0) { $0 + $1.slots.count } * MemoryLayout<Slot>.stride }

  @_optimize(speed)
  func digest(_ key: UnsafeRawBufferPointer, _ kind: Kind = .messageKey) -> Digest {
    var first: Hasher = Hasher()
    first.combine(salt ^ UInt64(kind.rawValue))
    first.combine(bytes: key)
    var second: Hasher = first
    first.combine(UInt8(0))
    second.combine(UInt8(1))
    let rest: UInt = UInt(bitPattern: second.finalize())
    return Digest(
      high: UInt64(truncatingIfNeeded: first.finalize()) | 1, low: UInt32(truncatingIfNeeded: rest),
      shard: Int(rest >> 56))
  }

  @_optimize(speed)
  func value(for key: Digest) -> UInt32? {
    guard shards[key.shard].count > 0 else { return nil }
    let slot: Slot = shards[key.shard].slots[shards[key.shard].index(high: key.high, low: key.low)]
    return slot.high == 0 ? nil : slot.value
  }

  mutating func set(_ value: UInt32, for key: Digest) {
    if shards[key.shard].set(Slot(high: key.high, low: key.low, value: value)) { count += 1 }
  }
}
