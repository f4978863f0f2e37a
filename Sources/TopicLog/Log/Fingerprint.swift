/// A 64-bit hash that is the same in every process, to notice that bytes have changed. It does not resist an attacker.
package enum Fingerprint {
  /// - Parameter earlier: the hash of what precedes the bytes.
  package static func of(_ bytes: UnsafeRawBufferPointer, after earlier: UInt64 = 0) -> UInt64 {
    var hash: UInt64 = mix(earlier &+ 0x9e37_79b9_7f4a_7c15) ^ UInt64(bytes.count)
    var offset: Int = 0
    while offset + 8 <= bytes.count {
      hash = mix(hash) ^ UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
      offset += 8
    }
    var tail: UInt64 = 0
    while offset < bytes.count { (tail, offset) = (tail << 8 | UInt64(bytes[offset]), offset + 1) }
    return mix(mix(hash) ^ tail)
  }

  /// A permutation in which each bit changes about half of the others, with the constants of SplitMix64.
  private static func mix(_ value: UInt64) -> UInt64 {
    let first: UInt64 = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
    let second: UInt64 = (first ^ first >> 27) &* 0x94d0_49bb_1331_11eb
    return second ^ second >> 31
  }
}
