import Bytes
import CZstd

/// Reads the output of a ``ZstdStreamCompressor``. Not thread-safe, and unusable after an error.
package final class ZstdStreamDecompressor {
  private static let magic: UInt32 = 0x28b5_2ffd

  private let context: OpaquePointer
  private var hasBegun: Bool = false

  package init(maximumWindowLog: Int32) throws(CompressionError) {
    guard let context = ZSTD_createDCtx() else { throw .library(.zstd, "out of memory") }
    self.context = context
    guard ZSTD_isError(ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, maximumWindowLog)) == 0 else {
      throw .library(.zstd, "unsupported window size")
    }
  }

  deinit { ZSTD_freeDCtx(context) }

  /// Expands the bytes up to a flush, which must yield exactly `size` bytes. The caller limits `size`.
  package func decompress(_ bytes: ByteBuffer, size: Int) throws(CompressionError) -> ByteBuffer {
    // The library also reads legacy formats, to which the window limit does not apply.
    guard hasBegun || bytes.getInteger(at: bytes.readerIndex, as: UInt32.self) == Self.magic else {
      throw .corrupt(.zstd)
    }
    hasBegun = true
    // The extra byte reveals data that expands to more.
    var output: ByteBuffer = ByteBuffer(capacity: size + 1)
    var (result, consumed): (Int, Int) = (0, 0)
    bytes.withUnsafeReadableBytes { source in
      _ = output.writeWithUnsafeMutableBytes(minimumWritableBytes: size + 1) { room in
        var input: ZSTD_inBuffer = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: 0)
        var target: ZSTD_outBuffer = ZSTD_outBuffer(dst: room.baseAddress, size: size + 1, pos: 0)
        result = ZSTD_decompressStream(context, &target, &input)
        consumed = input.pos
        return target.pos
      }
    }
    guard ZSTD_isError(result) == 0 else { throw .library(.zstd, String(cString: ZSTD_getErrorName(result))) }
    // Zero is the end of the zstd frame, after which another format could follow.
    guard result != 0 else { throw .corrupt(.zstd) }
    guard consumed == bytes.readableBytes, output.readableBytes == size else {
      throw .sizeMismatch(stated: size, actual: nil)
    }
    return output
  }
}
