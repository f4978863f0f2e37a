import Bytes

/// Reads Snappy's raw format, as Pulsar clients write it. Meridian does not write it.
package enum Snappy {
  /// Nil unless the data is well formed and has exactly `uncompressedSize` bytes, which the caller has bounded.
  package static func decompress(_ bytes: ByteBuffer, uncompressedSize: Int) -> ByteBuffer? {
    var output: ByteBuffer = ByteBuffer(capacity: max(1, uncompressedSize))
    var isValid: Bool = false
    bytes.withUnsafeReadableBytes { source in
      _ = output.writeWithUnsafeMutableBytes(minimumWritableBytes: max(1, uncompressedSize)) { target in
        isValid = decode(source, into: UnsafeMutableRawBufferPointer(rebasing: target[..<uncompressedSize]))
        return uncompressedSize
      }
    }
    return isValid ? output : nil
  }

  private static func decode(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> Bool {
    var (read, written): (Int, Int) = (0, 0)
    func littleEndian(_ count: Int) -> Int? {
      guard count <= source.count - read else { return nil }
      defer { read += count }
      return source[read..<read + count].reversed().reduce(0) { $0 << 8 | Int($1) }
    }
    var stated: Int = 0
    for shift in stride(from: 0, to: 35, by: 7) {
      guard let byte: Int = littleEndian(1) else { return false }
      stated |= (byte & 0x7f) << shift
      if byte < 0x80 { break }
    }
    guard stated == target.count else { return false }
    while let tag: Int = littleEndian(1) {
      var length: Int = tag >> 2 + 1
      if tag & 3 == 0 {
        if length > 60 {
          guard let long: Int = littleEndian(length - 60) else { return false }
          length = long + 1
        }
        guard length <= source.count - read, length <= target.count - written else { return false }
        UnsafeMutableRawBufferPointer(rebasing: target[written...])
          .copyMemory(from: UnsafeRawBufferPointer(rebasing: source[read..<read + length]))
        read += length
      } else {
        guard var distance: Int = littleEndian(1 << (tag & 3 - 1)) else { return false }
        if tag & 3 == 1 { (length, distance) = ((tag >> 2) & 7 + 4, distance | (tag >> 5) << 8) }
        guard distance > 0, distance <= written, length <= target.count - written else { return false }
        // Byte by byte, because a copy may overlap its own output.
        for index in written..<written + length { target[index] = target[index - distance] }
      }
      written += length
    }
    return written == target.count
  }
}
